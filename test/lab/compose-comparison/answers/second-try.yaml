second apply:
  app:
    file /data-journal: 0:0 drwxr-xr-x
    file /data-journal/migrate: 0:0 -rw-r--r--
    mount /data-journal: rw
    text /data-journal/migrate: run;run;
start: {}
