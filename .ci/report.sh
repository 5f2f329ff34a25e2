# shellcheck shell=bash
# Reads results and durations from the log of a phase.

# Prints `PASSED FAILED` from the summary lines of Vitest and of the project's own runners.
count() {
  awk '/^[0-9]+ passed, [0-9]+ failed$/ { p += $1; f += $3 }
    /^ *Tests +/ {
      for (i = 2; i <= NF; i++) {
        if ($i == "passed") p += $(i - 1)
        if ($i == "failed") f += $(i - 1)
      }
    }
    END { print p + 0, f + 0 }' "$1"
}

# Prints a failure for each step that did not run and is not in .ci/allowed-skips.txt.
forbidden_skips() {
  grep -aE '^ *(skipped|SKIPPED): ' "$1" |
    grep -avFf <(grep '^[^#]' .ci/allowed-skips.txt) |
    sort -u |
    sed 's/^ */FAIL /'
}

# The failures of a phase, repeated in the summary for readers who see only the end of the log.
failures_in() {
  grep -aE -A4 '^ *(FAIL|Error:)|NOT FOUND' "$1" | cut -c1-200 | head -n 40 | sed 's/^/    /'
  tail -n 8 "$1" | cut -c1-200 | sed 's/^/    | /'
}

# durations_in LOG PHASE: prints the seconds of each step, Vitest file and test of the project's own
# runners.
durations_in() {
  awk -v phase="$2" '
    function row(seconds, title) { printf "%5d s  %s: %s\n", seconds, phase, substr(title, 1, 120) }
    /^== .*: [0-9.]+ s$/ {
      seconds = $(NF - 1)
      sub(/^== /, "")
      sub(/: [0-9.]+ s$/, "")
      row(seconds, $0)
    }
    /^  ok .* \([0-9]+ ms\)$/ {
      ms = substr($(NF - 1), 2)
      sub(/^  ok +/, "")
      sub(/ \([0-9]+ ms\)$/, "")
      row(ms / 1000, $0)
    }
    /\.test\.ts \(.*\) +[0-9]+ms$/ {
      match($0, /[^ ]+\.test\.ts/)
      row($NF / 1000, substr($0, RSTART, RLENGTH))
    }' "$1"
}

# Prints the machine's CPU time so far: in total, at lowered priority, idle, and stolen by the
# hypervisor. Prints nothing outside Linux.
cpu_ticks() {
  awk '/^cpu / { print $2 + $3 + $4 + $5 + $6 + $7 + $8 + $9, $3, $5 + $6, $9 }' \
    /proc/stat 2>/dev/null
}

# cpu_since TICKS: shows whether more work could overlap with a phase, and whether a busy host
# slowed it.
cpu_since() {
  echo "$1 $(cpu_ticks)" |
    awk '(total = $5 - $1) > 100 {
      printf " (CPU: %d%% background, %d%% idle, %d%% stolen)",
        100 * ($6 - $2) / total, 100 * ($7 - $3) / total, 100 * ($8 - $4) / total
    }'
}
