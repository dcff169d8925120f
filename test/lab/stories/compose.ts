/** A Compose project runs with its files, its services find each other, and `down` ends it. One is written for a fleet. */

import { expect } from "vitest";
import { changeFiles } from "#test/support/git-server.ts";
import type { Lab } from "../lab.ts";
import { addLabUser } from "../lab-user.ts";
import { eventually } from "../wait-until.ts";

/** Its name, and so its namespace, is that of its folder. */
const project = `services:
  web:
    image: bramble/hello:1
    volumes: ["./hours.txt:/www/hours.txt:ro"]
    restart: always
    stop_grace_period: 1s
  till:
    image: bramble/hello:1
    command:
      - sh
      - -c
      - |
        until hours=$$(busybox timeout 3 wget -qO- http://web:8080/hours.txt); do sleep 1; done
        echo "$TOWN: $$hours"
        exec sleep 86400
    depends_on: [web]
    restart: always
    stop_grace_period: 1s
  kiosk:
    image: bramble/hello:1
    hostname: "{{.Node.Hostname}}"
    environment:
      CLIENT_ID: "kiosk-{{.Node.Hostname}}"
    command: [sh, -c, 'echo "$$CLIENT_ID at $$(busybox hostname) has" /host/run/* $$(cat /wayland-0); exec sleep 86400']
    labels:
      io.balena.features.dbus: "1"
    volumes:
      - {type: bind, source: /run/session/wayland-0, target: /wayland-0, bind: {create_host_path: false}}
    deploy: {mode: global, placement: {constraints: [node.hostname != b1]}}
    restart: always
    stop_grace_period: 1s
  scale:
    image: bramble/hello:1
    hostname: "{{.Node.Hostname}}"
    command: [sh, -c, 'sleep 2; hostname >/www/board; exec httpd -f -p 0.0.0.0:8080 -h /www']
    healthcheck: {test: [CMD, cat, /www/board], interval: 1s, retries: 60}
    deploy: {mode: global, placement: {constraints: [node.hostname != b1]}}
    restart: always
    stop_grace_period: 1s
  label:
    image: bramble/hello:1
    hostname: "{{.Node.Hostname}}"
    command:
      - sh
      - -c
      - |
        ask() { busybox timeout 5 wget -qO- http://scale:8080/board; }
        until ask >/dev/null; do sleep 1; done
        echo "$$(hostname) asks" $$(for n in 1 2 3 4 5 6; do ask; done)
    depends_on: {scale: {condition: service_healthy}}
    deploy: {mode: global, placement: {constraints: [node.hostname != b1]}}
`;

/** A file outside the mounts stays over a restart and a stop, for a replicated and a global service. */
async function expectFilesToLast(user: Awaited<ReturnType<typeof addLabUser>>): Promise<void> {
  const pods = (await user.kubectl("get pods -o name")).split("\n").filter((name) => /^pod\/(web|kiosk)-/.test(name));
  expect(pods).toHaveLength(3);
  for (const pod of pods) await user.kubectl(`exec ${pod} -- sh -c :>/notes`);
  await user.bramble("compose restart web kiosk");
  await user.bramble("compose stop");
  await user.bramble("compose start --wait");
  for (const pod of pods) await user.kubectl(`exec ${pod} -- cat /notes`);
}

export async function composeStory(lab: Lab): Promise<void> {
  const user = await addLabUser(lab, "compose");
  changeFiles(user.folder, { "compose.yaml": project, ".env": "TOWN=Ulm\n", "hours.txt": "open until six\n" });
  await user.bramble("compose up -d");
  await eventually(async () => {
    // Its exit status tells that an application is down.
    const status = await user.bramble("status compose -n compose").catch(String);
    expect(status).toContain("Down: it waits for /run/session/wayland-0 on b");
  });
  // Without -p, this fails if the board has created the folder.
  for (const board of ["b2", "b3"])
    await lab.on(board)(["sh", "-c", "mkdir /run/session && echo screen > /run/session/wayland-0"]);
  await user.bramble("compose up -d --wait");
  await eventually(async () => {
    const logs = await user.bramble("compose logs kiosk");
    for (const board of ["b2", "b3"]) expect(logs).toContain(`kiosk-${board} at ${board} has /host/run/dbus screen`);
  });
  await eventually(async () => expect(await user.bramble("compose logs till")).toContain("till | Ulm: open until six"));
  await eventually(async () => {
    const logs = await user.bramble("compose logs label");
    for (const board of ["b2", "b3"]) expect(logs).toContain(`${board} asks${` ${board}`.repeat(6)}`);
  });
  await expectFilesToLast(user);
  await user.bramble("compose down");
  expect(await user.kubectl("get pods -o name")).toBe("");
  await user.leave();
}
