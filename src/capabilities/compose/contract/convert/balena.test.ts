import { expect, it } from "vitest";
import { converted } from "#test/support/capabilities/compose/contract/converted.ts";

const convert = (keys: string) => converted(`services: {a: {image: a, deploy: {mode: global}, ${keys}}}`);

it.each([
  ["io.balena.features.dbus: '1'", "volumes: ['/run/dbus:/host/run/dbus']"],
  ["io.resin.features.kernel-modules: true", "volumes: ['/lib/modules:/lib/modules']"],
  ["io.balena.features.firmware: 1", "volumes: ['/lib/firmware:/lib/firmware']"],
  ["io.balena.features.sysfs: 1, io.balena.features.procfs: 1", "volumes: ['/sys:/sys', '/proc:/proc']"],
  [
    "io.balena.features.journal-logs: 1",
    "volumes: ['/var/log/journal:/var/log/journal:ro', '/run/log/journal:/run/log/journal:ro', '/etc/machine-id:/etc/machine-id:ro']",
  ],
  [
    "io.resin.features.resin-socket: 1",
    `environment: {DOCKER_HOST: 'unix:///host/run/balena-engine.sock'}, volumes: ['/var/run/docker.sock:/host/run/balena-engine.sock',
      '/var/run/docker.sock:/var/run/balena-engine.sock', '/var/run/docker.sock:/var/run/balena.sock']`,
  ],
  ["io.balena.features.requires.arch.sw: aarch64", "platform: linux/arm64"],
  ["io.resin.features.dbus: 1, io.balena.features.dbus: 0", ""],
  ["io.balena.features.optional: 1, io.balena.update.strategy: download-then-kill", ""],
])("obeys {%s} as if {%s} were written", (labels, keys) => {
  const [labelled, written] = [`labels: {${labels}}`, keys].map((each) => {
    const { template, notes } = convert(each);
    return { spec: template("a").spec, notes: notes.map((note) => note.replace(/^\S+/, "")) };
  });
  expect(labelled?.spec).toEqual(written?.spec);
  expect(new Set(labelled?.notes)).toEqual(new Set(written?.notes));
});

it("leaves a service its own mount at a label's path", () => {
  const { template } = convert("labels: [io.balena.features.dbus=1], volumes: ['/var/run/dbus:/host/run/dbus:ro']");
  expect(template("a").spec.volumes).toEqual([{ name: "dbus", hostPath: { path: "/var/run/dbus" } }]);
});

it.each([
  ["labels: [io.balena.features.supervisor-api=1]", "bramble.io/may-stop-command"],
  ["labels: [io.resin.features.resin-api=1]", "io.resin.features.resin-api has no effect: there is no balenaCloud"],
  ["labels: [io.balena.features.gpu=1]", "/dev/dri"],
  ["labels: [io.balena.features.requires.hw.device-type=raspberrypi3]", "deploy.placement.constraints"],
  ["labels: [io.balena.update.strategy=hand-over]", "ends its old container before"],
  ["labels: [io.balena.update.handover-timeout=9]", "ends its old container before"],
  ["labels: [io.balena.update.strategy=kill-then-download]", "room for both"],
  ["labels: [io.balena.features.dbus=yes]", 'write "1"'],
  ["labels: [io.balena.features.constructor=1]", "only balena reads it"],
  ["command: flock /tmp/balena/updates.lock till", "bramble.io/may-stop-command"],
  ["command: [sh, -c, 'meter $$BALENA_DEVICE_UUID']", "{{.Node.Hostname}}"],
  ["environment: [RESIN_DEVICE_UUID]", "{{.Node.Hostname}}"],
])("warns of {%s}, with the remedy", (keys, text) => {
  expect(convert(keys).notes).toEqual([expect.stringContaining(text)]);
});

it.each([
  "command: flock /tmp/balena/updates.lock till, labels: {bramble.io/may-stop-command: test ! -e /tmp/balena/updates.lock}",
  "command: [sh, -c, 'meter $$BALENA_DEVICE_UUID'], environment: {BALENA_DEVICE_UUID: '{{.Node.Hostname}}'}",
])("stops warning once the remedy is applied: {%s}", (keys) => {
  expect(convert(keys).notes).toEqual([]);
});

it("advises `order: start-first` only where it has an effect", () => {
  const { notes } = converted(
    "services: {a: {image: a, deploy: {replicas: 1}, labels: [io.balena.update.strategy=hand-over]}}",
  );
  expect(notes).toEqual([expect.stringContaining("order: start-first")]);
});

it("says once that services do not run on every board", () => {
  const { notes } = converted("services: {a: &a {image: a, labels: [io.balena.features.dbus=1]}, b: *a}");
  expect(notes).toEqual([expect.stringContaining("deploy: {mode: global}")]);
});
