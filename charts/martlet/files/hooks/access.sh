# shellcheck shell=bash
# Authentication, users and ACLs. Nothing is deleted until all nodes run the wanted release.

lost_protections() { without "$(each "$(pods exists)" protections)" "$PROTECTIONS"; }

check_downgrade() {
    [ -n "$(lost_protections)" ] || return 0
    if [ "$HOOK" = rollback ]; then
        has_rollback_consent || refuse "This revision removes protection from the cluster ($(lost_protections | xargs))." \
            "If you intend that, run this command, and then repeat the rollback:" "  $(rollback_consent_command)"
    elif ! has_consent allowSecurityDowngrade; then
        refuse "These values remove protection from the cluster ($(lost_protections | xargs))." \
            "If you intend that, set $(fresh_consent allowSecurityDowngrade) in an upgrade."
    fi
    [ "$REPLICAS" = 1 ] || require_connection "allow weaker security settings"
}

# Without this, a node with weaker settings than the cluster's would serve no client.
begin_downgrade() {
    local id
    [ -n "$(lost_protections)" ] && [ "$REPLICAS" -gt 1 ] || return 0
    record downgrade true
    # While the nodes differ, only some of them have the controller's protocol.
    for id in $(pods is_ready); do
        if connect_to "$id" && martlet cluster configure security.downgrade.enable=true --timeout 10; then return 0; fi
    done
    fail "The cluster has not allowed weaker security settings, so no pod was changed. See martlet cluster status."
}

# The cluster resets the setting after a complete downgrade, but not after one that was abandoned. A node that is down may still need it.
end_downgrade() {
    [ -n "$(recorded downgrade)" ] && [ -z "$(pods is_outdated)$(pods is_down)" ] || return 0
    martlet cluster configure --delete security.downgrade.enable
    record downgrade ""
}

record_password() {
    if wants_sasl || [ -n "$(pods uses_sasl)" ]; then record_also passwords "$(wanted_password)"; fi
}

prepare_access() {
    record_password
    if wants_sasl && is_connected && [ -z "$(pods uses_sasl)" ] && [ -n "$(wanted_password)" ]; then
        # The nodes create admin only in a cluster that has never had a user.
        tolerate CLUSTER_AUTHORIZATION_FAILED martlet users set admin <"$MOUNTS/admin/password"
    elif is_connected && [ "$(pods uses_sasl)" = "$(pods true)" ]; then
        # The wanted settings may begin to enforce ACLs that clients need.
        record_also acls "$ACLS"
        each "$(without "$ACLS" "$(field configmap.data.acls)" | sed '/ --deny=/d')" martlet acls add
    fi
}

changes_password() { [ "$(recorded passwords)" != "$(wanted_password)" ]; }
has_access_work() { wants_sasl && { changes_password || [ -n "$USERS$(recorded users)$(recorded acls)" ]; }; }

set_user() {
    [ -e "$MOUNTS/passwords/$1" ] || fail "The passwordSecret of user $1 does not exist, or lacks its key. Create it, and repeat the command."
    record_also users "$1"
    martlet users set "$1" <"$MOUNTS/passwords/$1"
}

# Without an authorizer, ACLs cannot be deleted. They stay in the ledger until authentication is enabled again.
configure_access() {
    wants_sasl || return 0
    each "$USERS" set_user
    # Add first, so that replacing an ACL interrupts no client.
    record_also acls "$ACLS"
    each "$ACLS" martlet acls add
    each "$(without "$(recorded acls)" "$ACLS")" tolerate 'no such ACL' martlet acls remove
    record acls "$ACLS"
    each "$(without "$(recorded users)" "$USERS")" tolerate 'there is no user' martlet users delete
    record users "$USERS"
    changes_password || return 0
    martlet users set admin <"$MOUNTS/admin/password"
    record passwords "$(wanted_password)"
    connect
}
