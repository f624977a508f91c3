# shellcheck shell=bash
# What runs in Kubernetes. It can differ from every revision of the release, because an upgrade or a rollback can stop anywhere.

# The loaded fields by their paths, such as statefulset.spec.replicas.
declare -A fields=()

request() {
    martlet kubernetes-request "$1" "$2/namespaces/$NAMESPACE/$3" \
        --host "$KUBERNETES_SERVICE_HOST" --port "$KUBERNETES_SERVICE_PORT" --credentials "$MOUNTS/api"
}

# load PREFIX API RESOURCE
load() {
    local lines path value
    lines=$(request get "$2" "$3")
    while IFS=$'\t' read -r path value; do
        fields[$1$path]+=${fields[$1$path]:+$'\n'}$value
    done <<<"$lines"
}

observe() {
    fields=()
    load statefulset /apis/apps/v1 "statefulsets/$NAME"
    load pods /api/v1 "pods?labelSelector=$SELECTOR,app.kubernetes.io/component=node"
    load configmap /api/v1 "configmaps/$NAME"
}

field() { echo "${fields[$1]:-}"; }
pod_field() { field "pods.items.$NAME-$1.$2"; }
pod_count() { echo "${fields[statefulset.spec.replicas]:-0}"; }

# pods CONDITION: prints the ids of the pods that meet it, in ascending order.
pods() {
    local id
    for id in $(seq 0 $(($(pod_count) - 1))); do
        if "$1" "$id"; then echo "$id"; fi
    done
}

exists() { [ -n "$(pod_field "$1" metadata.name)" ]; }
is_ready() { [ "$(pod_field "$1" status.conditions.Ready.status)" = True ] && [ -z "$(pod_field "$1" metadata.deletionTimestamp)" ]; }
is_down() { ! is_ready "$1"; }

check_name() {
    local path
    for path in "${!fields[@]}"; do
        [[ $path == pods.*.metadata.generateName && ${fields[$path]} != "$NAME-" ]] || continue
        refuse "Under the name $NAME, the nodes would start without their volumes: set fullnameOverride=${fields[$path]%-}."
    done
}

is_unknown() { exists "$1" && [ -z "$(pod_field "$1" metadata.annotations.martlet/template)" ]; }

# The other checks read the annotations of the pods, and would pass without them.
check_chart() {
    [ -z "$(pods is_unknown)" ] || refuse "The running pods are from a chart before 0.5.0. First upgrade with the chart and the image of release 0.8.0."
}

# A new release can wait for its Secrets, but a running one would lose a node meanwhile.
check_secrets() {
    local key
    [ "$(pod_count)" != 0 ] || return 0
    for key in $REQUIRED_KEYS; do
        [ -e "$MOUNTS/required/$key" ] || refuse "The Secret ${key%/*} does not exist, or lacks the key ${key#*/}. Create it first."
    done
}

# A Job outlives a Helm that was interrupted, and would keep working toward the former values.
stop_other_hooks() {
    local hook others deadline=$((SECONDS + PATIENCE))
    for hook in prepare rollback configure; do
        [ "$hook" = "$HOOK" ] || request delete /apis/batch/v1 "jobs/$NAME-$hook"
    done
    while true; do
        others=$(request get /api/v1 "pods?labelSelector=$SELECTOR,app.kubernetes.io/component=hook&fieldSelector=metadata.name!=$POD")
        # A pod on a lost machine never ends, but it stops being ready.
        grep -q $'status.conditions.Ready.status\tTrue' <<<"$others" || return 0
        [ $SECONDS -lt $deadline ] || refuse "A pod of an earlier hook is still running: see kubectl -n $NAMESPACE get pods."
        sleep 1
    done
}

explain_failure() {
    [ $? != 0 ] || return 0
    if [ "$HOOK" = rollback ]; then
        echo "Helm keeps this rollback pending, which blocks upgrades. Before anything else, run:"
        echo "  kubectl -n $NAMESPACE delete secret -l owner=helm,name=$RELEASE,status=pending-rollback"
    fi
    # Helm 4 prints the log as one line, with escapes.
    echo "To read this again: kubectl -n $NAMESPACE logs job/$NAME-$HOOK"
} >&2
