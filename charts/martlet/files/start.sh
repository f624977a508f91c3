# shellcheck shell=bash
# Starts a node with the settings that differ between pods.
set -eu
# A profile reads the password from its file, which follows the Secret. A variable would keep the first password.
if [ "${BOOTSTRAP%%:*}" = SASL_SSL ]; then set -- --user admin --password-file /etc/martlet/admin/password; fi
martlet profile create cluster --replace --bootstrap "$BOOTSTRAP" "$@" >/dev/null
martlet profile use cluster >/dev/null

id=${POD##*-}
replicas=$(cat /etc/martlet/chart/replicas)
if [ "$id" -ge "$replicas" ]; then
    echo "node $id has no Service and no certificate: add nodes with helm upgrade --set replicas=N, not with kubectl scale" >&2
    exit 1
fi
host=$POD.$NAMESPACE.svc
advertised=INTERNAL://$host:9092
if [ -n "${EXTERNAL_HOST:-}" ]; then
    advertised=$advertised,EXTERNAL://$(echo "$EXTERNAL_HOST" | sed "s/{id}/$id/g"):$((EXTERNAL_PORT + EXTERNAL_PORT_STEP * (id + 1)))
fi
set -- --node-id "$id" --advertised "$advertised" --peer-advertised "$host:9094"
if [ -s /tmp/rack ]; then set -- "$@" --set "broker.rack=$(cat /tmp/rack)"; fi
# The first three nodes bootstrap the cluster, but only once all pods have shown that they have none.
# A variable, because an older image would reject the flag.
export MARTLET_EXPECTED_NODES="$replicas"
if [ "$id" -ge 3 ]; then
    # Any pod may be the controller, and the first three may be down. Scaling never removes a pod before this one.
    peers=""
    for other in $(seq 0 $((id - 1))); do peers=$peers,$other@${POD%-*}-$other.$NAMESPACE.svc:9094; done
    set -- "$@" --join-only --peers "${peers#,}"
fi
exec martlet serve "$@"
