#!/usr/bin/env bash
# Runs a sweep as a Slurm job array, waits, and exits with the result of `partitura merge`.
# All nodes need `partitura` on their PATH and must share the current directory and DIR.
# Variables such as SBATCH_PARTITION and SBATCH_TIMELIMIT configure the job.
set -euo pipefail
test $# -ge 3 || { echo "usage: $0 SHARDS DIR SCENARIO --seeds A..B [OPTION]..." >&2; exit 2; }
shards=$1 out=$2
shift 2

if test -n "${SLURM_ARRAY_TASK_ID:-}"; then
    exec partitura sweep "$@" --jobs "${SLURM_CPUS_PER_TASK:-1}" \
        --shard "$SLURM_ARRAY_TASK_ID/$shards" --out "$out/shard-$SLURM_ARRAY_TASK_ID"
fi

# An earlier summary must not stand in for a killed shard. Finished blocks of seeds are reused.
mkdir -p "$out"
rm -f "$out"/shard-*/summary-*.json
sbatch --wait --job-name partitura --array "1-$shards" --output "$out/shard-%a.log" \
    "$0" "$shards" "$out" "$@" >&2 || echo "not all shards passed; see $out/shard-*.log" >&2
exec partitura merge "$out"/shard-*/summary-*.json --allow-missing --out "$out"
