# shellcheck shell=bash
# Helm names only the Job that it waits for, so this Job's name explains an image that cannot be pulled.
if ! martlet kubernetes-request --help | grep -q 'USAGE: martlet kubernetes-request'; then
    echo "Martlet $(martlet version) is too old for this chart: set image.tag, or use the chart of that release." >&2
    exit 1
fi
