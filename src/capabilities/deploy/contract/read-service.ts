/** Fills in the form from a Compose service. What no field can show goes into the further settings. */

import { join as joinWords } from "shlex";
import { quantityValue } from "#api/meta/quantity.ts";
import { parseLabelSelector } from "#api/selectors/parse-label-selector.ts";
import { configKey } from "#api/validation/names.ts";
import { yamlText } from "#api-machinery/yaml/yaml-text.ts";
import { networkAnnotation, sizeLabel } from "#capabilities/compose/contract/annotations.ts";
import { devicePrefix } from "#capabilities/devices/contract/device-names.ts";
import { noPolicyName, policyAnnotation } from "#capabilities/rollouts/contract/annotations.ts";
import { gradualPolicyName } from "#capabilities/rollouts/contract/gradual-policy.ts";
import { hostnameLabel, nodesAnnotation } from "#capabilities/rollouts/contract/values/variant.ts";
import { splitShellWords } from "#lib/split-shell-words.ts";
import { asKeys, asList, asPairs, type Keys, nameSiteLabels, readLiteral, withoutEmpty } from "./compose-data.ts";
import { type BoardChoice, emptyImageForm, type FolderRow, type ImageForm, type PortRow } from "./image-form.ts";

/** Splits a list into the rows that `read` returns, and the items for which it returns undefined. */
function partition<Item, Row>(items: readonly Item[], read: (item: Item) => Row | undefined) {
  const rows = items.map(read);
  return { rows: rows.flatMap((row) => row ?? []), rest: items.filter((_, index) => rows[index] === undefined) };
}

/** `volumes` are the file's own declarations. */
export function readService(name: string, service: Keys, volumes: Keys = {}): ImageForm {
  const { image, network_mode: mode, restart, ...others } = service;
  const isExposed = asList(service["ports"]).length === 0 && asList(service["expose"]).length > 0;
  const reach = mode === "host" ? "host" : isExposed ? "fleet" : "lan";
  const portsKey = reach === "lan" ? "ports" : "expose";
  const ports = partition(asList(service[portsKey]), readPort);
  const folders = partition(asList(service["volumes"]), (mount) => readFolder(mount, volumes));
  const variables = partition(Object.entries(asPairs(service["environment"])), ([key, written]) => {
    const value = configKey(key) === undefined ? readLiteral(written) : undefined;
    return value === undefined ? undefined : { name: key, value, isSecret: false };
  });
  const command = readCommand(service["command"]);
  const labels = readLabels(name, asPairs(service["labels"]), ports.rows);
  const boards = readBoards(asKeys(service["deploy"]));
  const more = withoutEmpty({
    ...others,
    network_mode: reach === "host" ? undefined : mode,
    restart: restart === "always" || restart === "unless-stopped" ? undefined : restart,
    [portsKey]: ports.rest,
    volumes: folders.rest,
    environment: Object.fromEntries(variables.rest),
    labels: labels.rest,
    deploy: boards.rest,
  });
  // An empty command is a setting: it clears the image's.
  const rest = { ...more, command: command === undefined ? service["command"] : undefined };
  return {
    ...emptyImageForm,
    ...labels.fields,
    ...boards.choice,
    isGradual: boards.isGradual,
    name,
    image: String(image ?? ""),
    reach,
    ports: ports.rows,
    folders: folders.rows,
    variables: variables.rows,
    command: command ?? "",
    more: Object.values(rest).some((value) => value !== undefined) ? yamlText(rest) : "",
  };
}

function readPort(item: unknown): PortRow | undefined {
  const [, lanPort = "", port, protocol] = /^(?:(\d+):)?(\d+)(?:\/(tcp|udp))?$/i.exec(readLiteral(item) ?? "") ?? [];
  return port === undefined
    ? undefined
    : { port, lanPort, protocol: protocol?.toLowerCase() === "udp" ? "UDP" : "TCP" };
}

function readFolder(mount: unknown, volumes: Keys): FolderRow | undefined {
  const [, source, path] = /^(\w[\w.-]*|\/[^:]*):(\/[^:]+)(?::rw)?$/.exec(readLiteral(mount) ?? "") ?? [];
  if (source === undefined || path === undefined) return undefined;
  return { path, source, gibibytes: toGibibytes(asKeys(asKeys(volumes[source])["labels"])[sizeLabel]) };
}

/** Converts a quantity such as `512Mi` to the form's text. */
export function toGibibytes(size: unknown): string {
  return typeof size === "string" ? String(Math.ceil(quantityValue(size) / 1024 ** 2) / 1024) : "";
}

function readCommand(command: unknown): string | undefined {
  if (!Array.isArray(command)) {
    const text = readLiteral(command);
    return text && splitShellWords(text).rest === "" ? text : undefined;
  }
  const words = command.flatMap((word) => readLiteral(word) ?? []);
  // A field of one line would drop line breaks.
  if (words.length < command.length || words.some((word) => /[\r\n]/.test(word))) return undefined;
  return joinWords(words) || undefined;
}

function readLabels(name: string, labels: Keys, ports: readonly PortRow[]) {
  const site = nameSiteLabels(name);
  const hostName = /^Host\(`([a-z\d.-]+)`\)$/.exec(readLiteral(labels[site.rule]) ?? "")?.[1];
  const port = readLiteral(labels[site.port]);
  const hasSite = hostName !== undefined && port !== undefined;
  const deviceKey = Object.keys(labels).find(
    (key) => key.startsWith(devicePrefix) && readLiteral(labels[key]) !== undefined,
  );
  const shown = [networkAnnotation, deviceKey, ...(hasSite ? [site.rule, site.port] : [])];
  // The name follows the first port when that is corrected.
  const isFirstPort = port === ports.find(({ protocol }) => protocol === "TCP")?.port;
  return {
    fields: {
      ...(hasSite && { hostName, webPort: isFirstPort ? "" : port }),
      ...(deviceKey !== undefined && {
        device: deviceKey.slice(devicePrefix.length),
        devicePath: readLiteral(labels[deviceKey]) ?? "",
      }),
    },
    rest: Object.fromEntries(Object.entries(labels).filter(([key]) => !shown.includes(key))),
  };
}

function readBoards(deploy: Keys): { readonly choice: BoardChoice; readonly isGradual: boolean; readonly rest: Keys } {
  const kind = deploy["mode"] === "global" ? "DaemonSet" : "Deployment";
  const placement = asKeys(deploy["placement"]);
  const { [nodesAnnotation]: label, [policyAnnotation]: policy, ...labels } = asPairs(deploy["labels"]);
  const isGradual = kind === "DaemonSet" && policy !== noPolicyName;
  const constraints = partition(asList(placement["constraints"]), (item) => {
    const [, key = hostnameLabel, sign, value] =
      /^node\.(?:hostname|labels\.([\w./-]+))\s*([=!]=)\s*([\w.-]+)$/.exec(readLiteral(item) ?? "") ?? [];
    return sign && `${key}${sign.replace("==", "=")}${value}`;
  });
  const written = readLiteral(label);
  const selector = [...constraints.rows, ...(written ? [written] : [])].join(",");
  const rest = withoutEmpty({
    ...deploy,
    mode: kind === "DaemonSet" ? undefined : deploy["mode"],
    placement: withoutEmpty({ ...placement, constraints: constraints.rest }),
    labels: withoutEmpty({
      ...labels,
      [nodesAnnotation]: written === undefined ? label : undefined,
      [policyAnnotation]:
        kind === "DaemonSet" && [noPolicyName, gradualPolicyName].includes(String(policy)) ? undefined : policy,
    }),
  });
  return { choice: { kind, ...toBoardChoice(selector, kind) }, isGradual, rest };
}

function toBoardChoice(selector: string, kind: BoardChoice["kind"]): BoardChoice {
  if (selector === "") return { placement: kind === "DaemonSet" ? "all" : "anywhere", boards: [], selector };
  const parsed = parseLabelSelector(selector);
  const [first, second] = parsed.ok ? parsed.requirements : [];
  return second === undefined && first?.key === hostnameLabel && first.operator === "In"
    ? { placement: "chosen", boards: first.values, selector: "" }
    : { placement: "label", boards: [], selector };
}
