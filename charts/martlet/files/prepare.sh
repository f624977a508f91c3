# shellcheck shell=bash
# Runs before an installation, an upgrade or a rollback. It judges the step from what is running to what is wanted, and then prepares the cluster.
trap explain_failure EXIT
check_settings
observe
check_name
check_chart
check_single_node
check_secrets
stop_other_hooks
load_ledger
check_kept_volumes
if ! has_consent allowOutage; then
    await_standstill
    check_pods
fi
gather_authorities
connect
if ! has_consent allowOutage; then
    check_certificates
    check_login
fi
check_downgrade

mapfile -t surplus < <(surplus_nodes)
returning=$(returning_nodes)
if [ "$(pod_count)" -gt "$REPLICAS" ] || [ -n "$returning" ]; then require_connection "add or decommission nodes"; fi
if is_connected; then
    check_removal "${surplus[@]}"
    each "$TOPICS" reconcile_topic check
    check_archive
    if changes_template; then check_feature_level; fi
    # A rollback, a change of the nodes or the replacement of a broken pod may be the remedy for what the verdict reports.
    if [[ $HOOK == prepare && $REPLICAS != 1 && -n $(pods will_restart) && -z ${surplus[*]}$returning$(pods is_down) ]]; then
        has_consent allowOutage || check_health
    fi
fi

# Up to here, the cluster has not changed.
withdraw_old_consents
prepare_access
note_first_joiners
each "$returning" admit
if is_connected; then decommission "${surplus[@]}"; fi
# That may have taken hours.
observe
has_consent allowOutage || check_pods
begin_downgrade
