#!/bin/sh
# The workloads `echo` and `unique-ids`. The counter is in memory, so `--chaos crash` finds ids
# that are generated twice.

# Sets $value to the JSON text of a field that contains no comma and no brace.
field() {
    value=${line#*\"$1\":}
    value=${value%%[,\}]*}
}

count=0
while read -r line; do
    field src; client=$value
    field dest; node=$value
    field msg_id; request=$value
    field type
    case $value in
        '"init"') body='"type":"init_ok"' ;;
        '"echo"') field echo; body='"type":"echo_ok","echo":'$value ;;
        '"generate"') count=$((count + 1)); body='"type":"generate_ok","id":'"[$node,$count]" ;;
        *) body='"type":"error","code":10' ;;
    esac
    printf '{"src":%s,"dest":%s,"body":{%s,"in_reply_to":%s}}\n' "$node" "$client" "$body" "$request"
done
