# shellcheck shell=bash
# During a rolling update, nodes with the running and with the wanted certificate must accept each other.

tls_secret() { pod_field "$1" spec.volumes.tls.secret.secretName; }

# Writes the CAs of the wanted release to wanted.crt, and those of the ready pods to running/SECRET. Commands trust them all.
gather_authorities() {
    local secret lines
    mkdir running
    if [ -n "$AUTHORITIES" ]; then
        echo "$AUTHORITIES" >wanted.crt
    elif [ -e "$MOUNTS/tls/ca.crt" ]; then
        cat "$MOUNTS/tls/ca.crt" >wanted.crt
    fi
    for secret in $(union "$(each "$(pods is_ready)" tls_secret)"); do
        # Only the last applied release lets the hooks read its Secret.
        lines=$(tolerate 'status 403' request get /api/v1 "secrets/$secret")
        lines=$(awk '$1 == ".data.ca.crt" { print $2 }' <<<"$lines")
        [ -z "$lines" ] || base64 -d <<<"$lines" >"running/$secret"
    done
    find . \( -name wanted.crt -o -path './running/*' \) -exec awk 1 {} + >trusted.crt
    export MARTLET_TLS_CA=$PWD/trusted.crt
    # For listeners with ssl.client.auth.
    if [ -e "$MOUNTS/tls/tls.key" ]; then export MARTLET_TLS_CERTIFICATE=$MOUNTS/tls/tls.crt MARTLET_TLS_KEY=$MOUNTS/tls/tls.key; fi
}

refuse_certificate() {
    refuse "$@" "Replace a CA in three upgrades: trust both CAs, then use the new CA's certificate, then drop the old CA." \
        "Roll back through the same steps."
}

# Fails unless the CAs in the given file accept the wanted certificate.
check_wanted_certificate() {
    local output properties
    if [ -n "$ISSUER" ]; then
        [[ $(tr -d '\r\n' <"$1") == *"${ISSUER//$'\n'/}"* ]] || refuse_certificate "The running nodes do not trust the wanted CA."
    elif [ -e wanted.crt ] && [ "$1" != "running/$TLS_SECRET" ]; then
        properties=$(union security.protocol=SSL "ssl.ca.location=$1" ssl.endpoint.identification.algorithm=none)
        output=$(trial_status "$properties" --listen SSL://127.0.0.1:0 --tls-certificate "$MOUNTS/tls/tls.crt" --tls-key "$MOUNTS/tls/tls.key" 2>&1) ||
            refuse_certificate "$output" "The running nodes would reject the certificate in the Secret $TLS_SECRET."
    fi
}

check_certificates() {
    local id output
    if [ -n "$CERTIFICATE_END" ] && [ "$CERTIFICATE_END" -le "$(date +%s)" ]; then
        refuse "The certificate of this revision has expired. Upgrade with the revision's values instead, which renews it."
    fi
    [ "$REPLICAS" -gt 1 ] && [ -e wanted.crt ] || return 0
    each "$(find running -type f)" check_wanted_certificate
    for id in $(pods is_ready); do
        [ -e "running/$(tls_secret "$id")" ] && [ "$(cat "running/$(tls_secret "$id")")" = "$(cat wanted.crt)" ] && continue
        # Only the handshake matters.
        output=$(martlet topics list --bootstrap "$(node_address "$id")" --tls-ca wanted.crt --timeout 5 2>&1 </dev/null) && continue
        [[ $output != *"a CA that is not trusted here"* ]] || refuse_certificate "$output" "The wanted CAs would reject the certificate of $NAME-$id."
    done
}
