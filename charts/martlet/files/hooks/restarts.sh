# shellcheck shell=bash
# A rolling update replaces the outdated pods from the last to the first. It waits for the pods after the current one, but ignores those before it.

# Whether an operator keeps Kubernetes from replacing the pod.
is_held() {
    local partition
    partition=$(field statefulset.spec.updateStrategy.rollingUpdate.partition)
    [ "$(field statefulset.spec.updateStrategy.type)" = OnDelete ] || [ "$1" -lt "${partition:-0}" ]
}

is_outdated() { [ "$(pod_field "$1" metadata.labels.controller-revision-hash)" != "$(field statefulset.status.updateRevision)" ]; }
is_unschedulable() { [ "$(pod_field "$1" status.conditions.PodScheduled.status)" = False ]; }
awaits_restart() { is_ready "$1" && is_outdated "$1" && ! is_held "$1"; }
is_unfinished() { ! is_held "$1" && { is_down "$1" || is_outdated "$1"; }; }
is_status_current() { [ "$(field statefulset.status.observedGeneration)" = "$(field statefulset.metadata.generation)" ]; }
changes_template() { [ "$(field statefulset.spec.template.metadata.annotations.martlet/template)" != "$TEMPLATE" ]; }

# Whether the wanted release stops a pod that is ready now, in order to replace it.
will_restart() {
    local restarted=metadata.annotations.kubectl.kubernetes.io/restartedAt
    if [ "$1" -ge "$REPLICAS" ] || is_down "$1" || is_held "$1"; then
        return 1
    elif changes_template; then
        [ "$(pod_field "$1" metadata.annotations.martlet/template)" != "$TEMPLATE" ] ||
            [ "$(pod_field "$1" $restarted)" != "$(field statefulset.spec.template.$restarted)" ]
    else
        is_outdated "$1"
    fi
}

# Waits until an earlier rolling update has ended or is stuck. Otherwise it could stop a pod just after the checks.
await_standstill() {
    local down="" deadline=$((SECONDS + PATIENCE))
    while [ -n "$(pods awaits_restart)" ] || ! is_status_current; do
        if [ "$(pods is_down)" != "$down" ]; then
            down=$(pods is_down)
            deadline=$((SECONDS + PATIENCE))
        fi
        if [ $SECONDS -ge $deadline ] || [ -n "$(pods is_unschedulable)" ]; then break; fi
        sleep 2
        observe
    done
}

# Waits until all nodes that serve clients run the wanted release. A pod that stays down must not keep a password from being changed.
await_rollout() {
    local awaited="" deadline=$((SECONDS + PATIENCE))
    until is_status_current && [ -z "$(pods is_unfinished)" ]; do
        if [ "$(pods is_unfinished)" != "$awaited" ]; then
            awaited=$(pods is_unfinished)
            echo "waiting for pods: $(xargs <<<"$awaited")"
        fi
        if ! is_status_current || [ -n "$(pods awaits_restart)" ] || [ "$(pods is_ready | wc -l)" -lt 2 ]; then
            deadline=$((SECONDS + PATIENCE))
        elif [ $SECONDS -ge $deadline ]; then
            break
        fi
        sleep 2
        observe
    done
}

causes_outage() {
    local first_down last_restarted
    first_down=$(pods is_down | sed -n 1p)
    last_restarted=$(pods will_restart | tail -n 1)
    # With fewer than two ready pods, there is no majority left to protect.
    [ "$(pods is_ready | wc -l)" -ge 2 ] && [ -n "$first_down" ] && [ "$first_down" -lt "${last_restarted:-0}" ]
}

check_pods() {
    local pod kubectl="kubectl -n $NAMESPACE" deadline=$((SECONDS + PATIENCE))
    while causes_outage && [ $SECONDS -lt $deadline ] && [ -z "$(pods is_unschedulable)" ]; do
        sleep 2
        observe
    done
    causes_outage || return 0
    pod=$NAME-$(pods is_down | sed -n 1p)
    fail "Pod $pod is not ready, so restarting another one would cause an outage. Wait for it, or upgrade with $(fresh_consent allowOutage)." \
        "If it needs this change to become ready, replace it first:" \
        "  $kubectl patch statefulset $NAME -p '{\"spec\":{\"updateStrategy\":{\"type\":\"OnDelete\",\"rollingUpdate\":null}}}'" \
        "  (repeat the Helm command, with the same values or revision)" \
        "  $kubectl delete pod $pod" \
        "  $kubectl wait pod $pod --for=create" \
        "  $kubectl wait pod $pod --for=condition=Ready --timeout=1h" \
        "  $kubectl patch statefulset $NAME -p '{\"spec\":{\"updateStrategy\":{\"type\":\"RollingUpdate\",\"rollingUpdate\":{\"partition\":0}}}}'"
}

# Follows the health verdict, as martlet cluster upgrade does. A cluster that gives no verdict is not protected, so that an upgrade can repair it.
check_health() {
    local output deadline=$((SECONDS + PATIENCE))
    until output=$(martlet cluster status --may-stop any --timeout 10 2>&1); do
        if ! grep -q '^do not stop node' <<<"$output"; then
            printf '%s\n' "$output" "The cluster's health was not checked." >&2
            return 0
        fi
        [ $SECONDS -lt $deadline ] || refuse "$output" "Restarting the pods now could cause an outage: fix these problems, or set $(fresh_consent allowOutage)."
        sleep 1
    done
    echo "the cluster's health allows a rolling restart"
}
