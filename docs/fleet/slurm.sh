#!/usr/bin/env bash
# Runs a sweep as a Slurm job array, waits, and exits with the result of `partitura merge`.
# All nodes need `partitura` on their PATH and must share the current directory and DIR.
# Variables such as SBATCH_PARTITION and SBATCH_TIMELIMIT configure the job.
set -euo pipefail
shopt -s nullglob
test $# -ge 3 || { echo "usage: $0 SHARDS DIR SCENARIO --seeds A..B [OPTION]..." >&2; exit 2; }
shards=$1 out=$2
shift 2

if test -n "${SLURM_ARRAY_TASK_ID:-}"; then
    shard=$out/shard-$SLURM_ARRAY_TASK_ID code=0
    partitura sweep "$@" --jobs "${SLURM_CPUS_PER_TASK:-1}" \
        --shard "$SLURM_ARRAY_TASK_ID/$shards" --out "$shard" || code=$?
    echo "$code" > "$shard.code"
    exit "$code"
fi

# Earlier results must not stand in for a shard that never starts. Finished blocks are reused.
mkdir -p "$out"
rm -f "$out"/shard-*/summary-*.json "$out"/shard-*.code "$out"/{summary.json,report.html}
job=$(sbatch --parsable --wait --job-name partitura --array "1-$shards" \
    --output "$out/shard-%a.log" "$0" "$shards" "$out" "$@") ||
    echo "not all shards passed; see $out/shard-*.log" >&2
test -n "$job" || exit 2

# Only a signal (128 and above) excuses a missing summary. Invalid input and crashes do not.
for file in "$out"/shard-*.code; do
    code=$(< "$file") summary=("${file%.code}"/summary-*.json)
    if ((code > 0 && code < 128 && ${#summary[@]} == 0)); then
        cat "${file%.code}.log" >&2
        exit "$code"
    fi
done
exec partitura merge "$out" --allow-missing --out "$out"
