# shellcheck shell=bash
# Runs after an installation, an upgrade or a rollback. Every step can be repeated.
observe
load_ledger
record_password
record replicas "$REPLICAS"
withdraw_old_consents
use_up_consents
if has_access_work || [ -n "$TOPICS$(recorded downgrade)$(surplus_nodes)$(added_nodes)" ]; then
    # Without --wait, the nodes may still be restarting.
    await_rollout
    gather_authorities
    connect
    require_connection "configure the cluster"
    end_downgrade
    configure_access

    # A pod may have joined just before Kubernetes removed it.
    each "$(surplus_nodes)" decommission
    record leaving ""
    each "$TOPICS" reconcile_topic apply
    each "$(added_nodes)" martlet cluster add-node --timeout 240
    record joining "$(postponed_nodes)"
fi
delete_surplus_services
forget_withdrawn_consents
