/** Obeys balena's labels by writing their mounts and rules into the service, and reports what only balena has. */

import { questionAnnotations } from "#capabilities/rollouts/contract/not-now-names.ts";
import { ownValue } from "#lib/own-value.ts";
import type { Value } from "../value.ts";
import type { Conversion } from "./conversion.ts";
import { listLabelMaps } from "./stop-question.ts";

interface Feature {
  /** The paths on the board, by their paths in the container. */
  readonly mounts: Readonly<Record<string, string>>;
  readonly readOnly?: true;
  readonly variables?: Readonly<Record<string, string>>;
}

const engineSocket = "/var/run/docker.sock";

/** As balena's supervisor has them. */
const features: Readonly<Record<string, Feature>> = {
  "features.dbus": { mounts: { "/host/run/dbus": "/run/dbus" } },
  "features.kernel-modules": { mounts: { "/lib/modules": "/lib/modules" } },
  "features.firmware": { mounts: { "/lib/firmware": "/lib/firmware" } },
  "features.sysfs": { mounts: { "/sys": "/sys" } },
  "features.procfs": { mounts: { "/proc": "/proc" } },
  "features.journal-logs": {
    mounts: {
      "/var/log/journal": "/var/log/journal",
      "/run/log/journal": "/run/log/journal",
      "/etc/machine-id": "/etc/machine-id",
    },
    readOnly: true,
  },
  "features.balena-socket": {
    mounts: {
      "/host/run/balena-engine.sock": engineSocket,
      "/var/run/balena-engine.sock": engineSocket,
      "/var/run/balena.sock": engineSocket,
    },
    variables: { DOCKER_HOST: "unix:///host/run/balena-engine.sock" },
  },
};

const lockRemedy =
  "to delay an update, list /tmp/balena under tmpfs, and add the label `bramble.io/may-stop-command: test ! -e /tmp/balena/updates.lock`";
const chooseBoards =
  "label the boards that qualify, and choose them with node.labels.NAME in deploy.placement.constraints";

/** By the beginning of the label's name. */
const remedies: readonly (readonly [string, string])[] = [
  [
    "features.supervisor-api",
    `there is no supervisor, so the variables BALENA_SUPERVISOR_* are not set. Restart services and boards with the command bramble; ${lockRemedy}`,
  ],
  [
    "features.balena-api",
    "there is no balenaCloud, so BALENA_API_KEY is not set. Use the fleet's own API or MQTT topics",
  ],
  ["features.gpu", "list the GPU under devices, as /dev/dri"],
  ["features.extra-firmware", "mount /lib/firmware with the label io.balena.features.firmware"],
  ["features.requires.", chooseBoards],
  ["update.requires-reboot", "run `bramble reboot` after the update"],
];

const architectures = { aarch64: "arm64", amd64: "amd64" };

const lockPattern = /\/tmp\/(balena|resin)\b|updates\.lock\b|\b(BALENA|RESIN)_(APP_LOCK_PATH|\w{0,20}OVERRIDE_LOCK)/;
const variablePattern = /\b(?:BALENA|RESIN)_(?:SUPERVISOR|DEVICE|API|APP|SERVICE|HOST_OS)_\w+/g;

/** Call it before the service's mounts, variables and placement are read. */
export function convertBalenaSettings(service: Value, conversion: Conversion): void {
  noteLocksAndVariables(service, conversion);
  const labels = listBalenaLabels(service);
  if (labels.size > 0 && !service.map().has("deploy"))
    conversion.note(
      conversion.project.model,
      "balena runs each service on every device, but a service here runs on one board: give every service `deploy: {mode: global}`, so that each board runs its own copy of the project",
    );
  for (const [name, label] of labels) {
    const remedy = obeyLabel(name, label, service);
    if (remedy !== undefined) conversion.note(label, `${label.key} has no effect: ${remedy}`);
  }
}

/** By their names without the prefix. A label of today replaces its older form, such as `io.resin.features.resin-api`. */
function listBalenaLabels(service: Value): ReadonlyMap<string, Value> {
  const labels = service.get("labels")?.entries() ?? [];
  const readWithPrefix = (prefix: string) =>
    labels
      .filter(([key]) => key.startsWith(prefix))
      .map(([key, label]) => [key.slice(prefix.length).replaceAll("resin", "balena"), label] as const);
  return new Map([...readWithPrefix("io.resin."), ...readWithPrefix("io.balena.")]);
}

/** Returns the remedy if the label has no effect. */
function obeyLabel(name: string, label: Value, service: Value): string | undefined {
  const text = label.text();
  if (/^(0|false|off)$/i.test(text)) return undefined;
  // A service that no board can run never holds the others back.
  if (name === "features.optional") return undefined;
  if (name === "update.strategy") return judgeStrategy(text, service);
  if (name === "update.handover-timeout") return describeHandOver(service);
  const architecture = name === "features.requires.arch.sw" ? ownValue(architectures, text) : undefined;
  const feature = ownValue(features, name);
  if (architecture !== undefined)
    addItem(service, ["deploy", "placement"], "constraints", label.withData(`node.platform.arch == ${architecture}`));
  else if (feature === undefined)
    return remedies.find(([start]) => name.startsWith(start))?.[1] ?? "only balena reads it, so remove it";
  else if (/^(1|true|on)$/i.test(text)) addFeature(feature, label, service);
  else return 'write "1"';
  return undefined;
}

function judgeStrategy(strategy: string, service: Value): string | undefined {
  if (strategy === "download-then-kill") return undefined;
  if (strategy === "hand-over") return describeHandOver(service);
  return "a board downloads the new image while the old container runs, so it needs room for both. Remove the label";
}

function describeHandOver(service: Value): string {
  return service.get("deploy", "mode")?.text() === "global"
    ? "a global service ends its old container before the new one starts. Remove the label, and let the container choose the moment with the label bramble.io/may-stop-command"
    : "to start the new container before the old one ends, write `order: start-first` in deploy.update_config, and remove the label";
}

/** The service's own mounts and variables win. */
function addFeature({ mounts, readOnly, variables = {} }: Feature, label: Value, service: Value): void {
  const taken = service.itemsAt("volumes").map((mount) => mount.getRequired("target").text());
  for (const [target, source] of Object.entries(mounts))
    if (!taken.includes(target))
      addItem(service, [], "volumes", label.withData({ type: "bind", source, target, read_only: readOnly }));
  for (const [name, text] of Object.entries(variables))
    if (service.get("environment", name) === undefined)
      openMapping(service, ["environment"]).set(name, label.withData(text, name));
}

function openMapping(parent: Value, keys: readonly string[]): Value {
  return keys.reduce((outer, key) => {
    if (outer.get(key) === undefined) outer.set(key, {});
    return outer.getRequired(key);
  }, parent);
}

function addItem(service: Value, keys: readonly string[], list: string, item: Value): void {
  const parent = openMapping(service, keys);
  parent.set(list, [...parent.itemsAt(list), item]);
}

function noteLocksAndVariables(service: Value, conversion: Conversion): void {
  const environment = service.get("environment");
  const texts = [
    ...(environment?.map().values() ?? []),
    ...["entrypoint", "command", "tmpfs"].flatMap((key) => service.itemsAt(key)),
    ...(service.get("healthcheck")?.itemsAt("test") ?? []),
    ...service.itemsAt("volumes").map((mount) => mount.getRequired("target")),
  ];
  const isAsked = listLabelMaps(service).some((labels) =>
    labels
      .map()
      .keys()
      .some((key) => questionAnnotations.includes(key)),
  );
  for (const value of texts) {
    const text = `${value.key} ${value.text()}`;
    if (lockPattern.test(text)) {
      if (!isAsked) conversion.note(value, `balena's update locks have no effect: ${lockRemedy}`);
    } else if (text.match(variablePattern)?.some((name) => environment?.get(name) === undefined))
      conversion.note(
        value,
        'balena\'s own variables are not set: define those that the service needs, as in BALENA_DEVICE_UUID: "{{.Node.Hostname}}"',
      );
  }
}
