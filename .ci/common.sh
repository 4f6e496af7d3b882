# Shared by the checks that need other tools. They run in an empty directory, with the program of
# their first argument as `partitura`. Tools are installed once, in PARTITURA_TOOLS.
set -euo pipefail
root=$(realpath "$(dirname "$0")/..")
source "$root/.ci/tools.sh"
work=$(mktemp -d)
trap 'end_jobs; wait; rm -rf "$work"' EXIT
mkdir -p "$tools" "$work/bin"
test $# -eq 0 || ln -s "$(realpath "$1")" "$work/bin/partitura"
export PATH=$work/bin:$tools/venv/bin:$PATH:/usr/sbin:$tools/conda/bin
cd "$work"

# exits CODE COMMAND...: checks the exit code, and leaves the output in the file `log`.
exits() {
    local code=0
    "${@:2}" > "$work/log" 2>&1 || code=$?
    test "$code" -eq "$1" || { cat "$work/log"; echo "${*:2} exited with $code, not $1"; exit 1; }
}
