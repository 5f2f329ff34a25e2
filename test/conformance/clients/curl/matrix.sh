#!/usr/bin/env bash
# Drives curl, which switches to the next endpoint after a failure. test/clients/drivers.ts
# describes the input and the output.
set -u

post() { curl --silent --show-error --max-time "$TIMEOUT_SECONDS" "$1" --data "$2" 2>&1; }
encoded() { printf %s "$1" | base64; }

repeat() { # PLACE ACTION PATH BODY SUCCESS URL...
  local urls=("${@:6}") next=0 began response
  while true; do
    began=${EPOCHREALTIME/[.,]/}
    response=$(post "${urls[next]}$3" "$4")
    if [[ $response == *"$5"* ]]; then
      echo "$1 $2 ok"
    else
      echo "$1 $2 failed $(((${EPOCHREALTIME/[.,]/} - began) / 1000)) ${response//$'\n'/ }"
      next=$(((next + 1) % ${#urls[@]}))
    fi
    sleep "$INTERVAL_SECONDS"
  done
}

watch() { # PLACE URL
  local line
  curl --silent --no-buffer "$2/v3/watch" \
    --data "{\"create_request\":{\"key\":\"$(encoded "$SIGNAL_KEY")\"}}" |
    while read -r line; do
      [[ $line =~ .*\"value\":\"([^\"]*)\" ]] &&
        echo "$1 watch ok $(base64 -d <<<"${BASH_REMATCH[1]}")"
    done
  echo "$1 watch lost"
}

for place in $PLACES; do
  name=${place%%=*}
  IFS=, read -ra urls <<<"${place#*=}"
  [[ $(post "${urls[0]}/v3/lease/grant" "{\"TTL\":$TTL_SECONDS}") =~ \"ID\":(\"[0-9]+\") ]] ||
    exit 1
  lease=${BASH_REMATCH[1]}
  watch "$name" "${urls[0]}" &
  repeat "$name" write /v3/kv/put "{\"key\":\"$(encoded "curl/$name")\",\"lease\":$lease}" \
    '"revision"' "${urls[@]}" &
  repeat "$name" lease /v3/lease/keepalive "{\"ID\":$lease}" '"TTL"' "${urls[@]}" &
done
wait
