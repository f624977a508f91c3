# Sourced by the scripts that start a cluster: what they leave for its clients. It also runs in macOS's Bash 3.2.
# shellcheck shell=bash

# Prints path $1 in a form that can be pasted into the caller's shell: quoted, and relative if it is below the working directory.
shell_path() {
    local path=${1#"$PWD"/}
    [[ $1 != */* || $path == */* ]] || path=./$path
    printf '%q' "$path"
}

# write_client_settings DIRECTORY PROGRAMS ADDRESSES PROTOCOL CA
#
# Writes three files into DIRECTORY. PROGRAMS is the directory that has `martlet`. CA is not used if PROTOCOL is PLAINTEXT.
#
#   env                     for `source`: the PATH, and the variables that the programs of docs/start/clients.md read
#   client.properties       for the Java client, Kafka's scripts and `martlet --command-config`
#   librdkafka.properties   for `kcat -F`, and other clients that are built on librdkafka
write_client_settings() {
    local directory=$1 programs=$2 addresses=$3 protocol=$4 ca=$5 file
    for file in client librdkafka; do
        printf '%s\n' "bootstrap.servers=$addresses" "security.protocol=$protocol" >"$directory/$file.properties"
        [ "$protocol" != SASL_SSL ] || echo sasl.mechanism=SCRAM-SHA-512 >>"$directory/$file.properties"
    done
    {
        # shellcheck disable=SC2016
        printf 'export PATH=%q:"$PATH"\n' "$programs"
        printf 'export KAFKA_BOOTSTRAP_SERVERS=%q\n' "$addresses"
        # This shell may have been connected to another cluster.
        echo 'unset KAFKA_CA_FILE MARTLET_BOOTSTRAP MARTLET_TLS_CA'
    } >"$directory/env"
    [ "$protocol" != PLAINTEXT ] || return 0
    printf '%s\n' ssl.truststore.type=PEM "ssl.truststore.location=$ca" >>"$directory/client.properties"
    echo "ssl.ca.location=$ca" >>"$directory/librdkafka.properties"
    printf 'export KAFKA_CA_FILE=%q\n' "$ca" >>"$directory/env"
}
