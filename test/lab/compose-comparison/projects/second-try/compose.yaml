# A one-shot service fails at the first apply, and succeeds at the second.
x-comparison:
  stages: [second apply]
  failsAtFirst: true

services:
  migrate:
    image: probe:plain
    volumes: ["journal:/journal"]
    command: [run, "count_runs migrate; exit $$((runs < 2))"]
  app:
    image: probe:plain
    volumes: ["journal:/data-journal"]
    depends_on: { migrate: { condition: service_completed_successfully } }

volumes:
  journal: {}
