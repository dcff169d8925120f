#!/bin/sh
# Like PostgreSQL's official image, it starts as root, fills an empty volume, and goes on as its own user.
set -e
cd /data
if [ ! -d postgres ]; then
  busybox rm -rf first
  busybox tar -xf /first.tar
  echo host all all all trust >first/pg_hba.conf
  busybox chown -R 999:999 .
  echo "CREATE TABLE sales (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), till text, sensor text, version text)" |
    busybox su postgres -c "/bin/postgres --single -D first -c exit_on_error=on postgres"
  busybox mv first postgres
fi
exec busybox su postgres -c "exec /bin/postgres -D postgres -c listen_addresses=0.0.0.0"
