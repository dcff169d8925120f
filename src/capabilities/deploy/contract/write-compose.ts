/** Writes the Compose file of a checked form. */

import { Document, isMap, parseDocument } from "yaml";
import { isPlainObject } from "#api/meta/schema.ts";
import { type LabelRequirement, labelSelectorText } from "#api/selectors/label-selector.ts";
import { networkAnnotation, sizeLabel } from "#capabilities/compose/contract/annotations.ts";
import { deviceResourceName } from "#capabilities/devices/contract/device-names.ts";
import { noPolicyName, policyAnnotation } from "#capabilities/rollouts/contract/annotations.ts";
import { hostnameLabel, nodesAnnotation } from "#capabilities/rollouts/contract/values/variant.ts";
import { FieldError } from "#lib/errors.ts";
import { sameJson } from "#lib/same-json.ts";
import { splitShellWords } from "#lib/split-shell-words.ts";
import {
  type ApplicationFiles,
  asKeys,
  asList,
  asPairs,
  type Keys,
  nameSiteLabels,
  parseKeys,
  secretsFile,
  toLiteral,
  withoutEmpty,
} from "./compose-data.ts";
import type { ImageForm, PortRow, VariableRow } from "./image-form.ts";
import { readPlacement } from "./placement.ts";

/** A Compose file, and the form that was read from it. */
export interface OpenedFile {
  readonly compose: string;
  readonly form: ImageForm;
}

/** With `compat`, texts such as `yes` and `22:22` get quotes. */
const yamlOptions = { compat: "yaml-1.1", aliasDuplicateObjects: false } as const;

/** In an `opened` file, only what the user has changed is rewritten; comments and other keys stay. Throws `FieldError`. */
export function writeCompose(form: ImageForm, opened?: OpenedFile): ApplicationFiles {
  const data = buildFile(form, opened === undefined);
  const document = opened === undefined ? new Document(data, yamlOptions) : parseDocument(opened.compose, yamlOptions);
  if (opened !== undefined) {
    // The label is no field, but must outlast a rewrite of the labels.
    const isLabelled = networkAnnotation in asPairs(findLabels(opened));
    writeChanges(document, [], buildFile(opened.form, isLabelled), buildFile(form, isLabelled));
  }
  const secrets = form.variables.filter(({ isSecret }) => isSecret);
  return { compose: document.toString({ lineWidth: 0 }), secrets: secrets.map(formatSecretLine).join("") };
}

function findLabels({ compose, form }: OpenedFile): unknown {
  return asKeys(asKeys(asKeys(parseKeys(compose))["services"])[form.name])["labels"];
}

function writeChanges(document: Document, path: readonly string[], before: unknown, after: unknown): void {
  if (sameJson(before, after)) return;
  const isMapping = [before, after].every((data) => data === undefined || isPlainObject(data));
  const node = document.getIn(path);
  if (isMapping && isMap(node)) {
    for (const key of Object.keys({ ...asKeys(before), ...asKeys(after) }))
      writeChanges(document, [...path, key], asKeys(before)[key], asKeys(after)[key]);
    if (node.items.length === 0) document.deleteIn(path);
  } else if (after === undefined) document.deleteIn(path);
  else document.setIn(path, document.createNode(after));
}

function formatSecretLine({ name, value }: VariableRow): string {
  return `${name}="${value
    .replaceAll(/[\\"$]/g, "\\$&")
    .replaceAll("\n", "\\n")
    .replaceAll("\r", "\\r")}"\n`;
}

function buildFile(form: ImageForm, isOnFleetNetwork: boolean): Keys {
  const service = addMoreKeys(buildService(form, isOnFleetNetwork), form.more);
  const volumes = asList(service["volumes"]).flatMap((mount) => {
    const source = typeof mount === "string" ? /^([^:]+):/.exec(mount)?.[1] : asKeys(mount)["source"];
    if (typeof source !== "string" || !/^\w[\w.-]*$/.test(source)) return [];
    const gibibytes = Number(form.folders.find((folder) => folder.source === source)?.gibibytes ?? "");
    const size = Number.isInteger(gibibytes) ? `${gibibytes}Gi` : `${Math.ceil(gibibytes * 1024)}Mi`;
    return [[source, gibibytes === 0 ? {} : { labels: { [sizeLabel]: size } }]];
  });
  return withoutEmpty({ name: form.name, services: { [form.name]: service }, volumes: Object.fromEntries(volumes) });
}

function buildService(form: ImageForm, isOnFleetNetwork: boolean): Keys {
  const { name, image, command, reach, ports, variables, folders, hostName, webPort, device, devicePath } = form;
  const plain = variables.filter(({ isSecret }) => !isSecret);
  const site = nameSiteLabels(name);
  return withoutEmpty({
    image,
    command: splitShellWords(command).words.map(toLiteral),
    network_mode: reach === "host" ? "host" : undefined,
    [reach === "lan" ? "ports" : "expose"]: ports.map(formatPort),
    environment: Object.fromEntries(plain.map(({ name, value }) => [name, toLiteral(value)])),
    env_file: plain.length < variables.length ? [secretsFile] : [],
    volumes: folders.map(({ source, path }) => toLiteral(`${source}:${path}`)),
    labels: {
      ...(isOnFleetNetwork && { [networkAnnotation]: "fleet" }),
      ...(hostName !== "" && { [site.rule]: `Host(\`${hostName}\`)`, [site.port]: webPort }),
      ...(device !== "" && { [deviceResourceName(device)]: toLiteral(devicePath) }),
    },
    deploy: buildDeployKeys(form),
  });
}

function formatPort({ port, lanPort, protocol }: PortRow): string {
  return `${lanPort && `${lanPort}:`}${port}${protocol === "UDP" ? "/udp" : ""}`;
}

function buildDeployKeys(form: ImageForm): Keys {
  const { kind, requirements } = readPlacement(form);
  const constraints = requirements.flatMap(toConstraint);
  const needsSelector = constraints.length < requirements.length;
  return withoutEmpty({
    mode: kind === "DaemonSet" ? "global" : undefined,
    placement: needsSelector ? undefined : withoutEmpty({ constraints }),
    labels: {
      ...(needsSelector && { [nodesAnnotation]: formatSelector(form, requirements) }),
      ...(kind === "DaemonSet" && !form.isGradual && { [policyAnnotation]: noPolicyName }),
    },
  });
}

function formatSelector({ placement, selector }: ImageForm, requirements: readonly LabelRequirement[]): string {
  if (placement === "label") return selector.trim();
  return labelSelectorText({
    matchExpressions: requirements.map(({ key, values }) => ({ key, operator: "In", values: [...values] })),
  });
}

/** Returns nothing for a requirement that Compose cannot express. */
function toConstraint({ key, operator, values }: LabelRequirement): string[] {
  if (values.length !== 1 || (operator !== "In" && operator !== "NotIn")) return [];
  const subject = key === hostnameLabel ? "node.hostname" : `node.labels.${key}`;
  return [`${subject} ${operator === "In" ? "==" : "!="} ${values[0]}`];
}

function addMoreKeys(service: Keys, text: string): Keys {
  const more = parseKeys(text);
  if (typeof more === "string") throw new FieldError("more", `The further settings cannot be read: ${more}.`);
  const pairs = ["environment", "labels"].flatMap((key) => (key in more ? [[key, asPairs(more[key])]] : []));
  // Without a policy, a program that ends with status 0 would stay ended.
  return {
    ...mergeKeys(service, { ...more, ...Object.fromEntries(pairs) }),
    restart: more["restart"] ?? "unless-stopped",
  };
}

function mergeKeys(own: Keys, more: Keys): Keys {
  const merged = Object.entries(more).map(([key, value]) => {
    const set = Object.hasOwn(own, key) ? own[key] : undefined;
    if (set === undefined) return [key, value];
    if (isPlainObject(set) && isPlainObject(value)) return [key, mergeKeys(set, value)];
    if (Array.isArray(set) && key !== "command") return [key, [...set, ...asList(value)]];
    throw new FieldError("more", `A field of the form sets ${key}. Remove it from the further settings.`);
  });
  return { ...own, ...Object.fromEntries(merged) };
}
