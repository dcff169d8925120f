# The third voter of a fleet with two boards: docs/guides/two-boards-and-a-nas.md
# Set BOARD, TOKEN and ADDRESS in .env, then: docker compose --file voter.compose.yaml up --build --detach

x-bramble: &bramble
  build: { context: ., dockerfile: voter.Dockerfile }
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  volumes: ["data:/var/lib/bramble"]

services:
  # Does nothing after the first time, also when the token has expired.
  join:
    <<: *bramble
    command:
      - join
      - ${BOARD:?the address of a voter}
      - --token=${TOKEN:?from bramble token create --voter}
      - --name=${VOTER_NAME:-nas}
      - --address=${ADDRESS:?the fixed address of this machine}
      - --voter-only
      - --if-new

  voter:
    <<: *bramble
    depends_on:
      join: { condition: service_completed_successfully }
    restart: unless-stopped
    stop_grace_period: 30s
    ports:
      - 6443:6443 # the API
      - 8883:8883 # the other voters, and boards
      - 8884:8884 # readers of the public topics

volumes:
  data: { name: bramble-voter }
