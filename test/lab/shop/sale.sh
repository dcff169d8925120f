#!/bin/sh
# The till's page. It answers with a sale's ID once the database has committed the sale, and its receipt is written.
sell() {
  reading=$(mosquitto_sub -h "${SENSOR:-sensor}" -t shop/temperature -C 1 -W 3) || return
  id=$(psql -XAtq --host=db --command="
    INSERT INTO sales (till, sensor, version) VALUES ('$BOARD', '${reading% *}', '$VERSION') RETURNING id") || return
  echo "$id" >>/receipts/ids
}
if sell; then printf 'Content-Type: text/plain\r\n\r\n%s' "$id"; else printf 'Status: 503 Service Unavailable\r\n\r\n'; fi
