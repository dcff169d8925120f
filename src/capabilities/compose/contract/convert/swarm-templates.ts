/**
 * Gives Swarm's templates their values where Swarm expands them: in variables, the host name and the paths of mounts.
 * A text that is the same for all pods is replaced in the model. The others are kept in `Conversion.templates`.
 */
import { envVarName } from "#api/validation/names.ts";
import { hashName } from "#lib/hash-name.ts";
import { ownValue } from "#lib/own-value.ts";
import { podFieldPaths } from "../pod-fields.ts";
import { Value } from "../value.ts";
import type { Conversion, Fields } from "./conversion.ts";
import type { DraftPod } from "./draft-pod.ts";
import {
  expandTemplates,
  listFields,
  type Meaning,
  type Part,
  type TemplateValues,
  toReferences,
} from "./swarm-syntax.ts";

/** Call it before anything else reads the service. */
export function expandSwarmTemplates(service: Value, pod: DraftPod, conversion: Conversion): void {
  const values = collectValues(service, pod, conversion);
  for (const [name, value] of service.get("environment")?.entries() ?? []) expand(value, name, values, conversion);
  const hostname = service.get("hostname");
  if (hostname !== undefined) expand(hostname, "hostname", values, conversion);
  for (const mount of service.itemsAt("volumes")) expandMount(mount, values, conversion);
  for (const key of ["entrypoint", "command"])
    for (const word of service.itemsAt(key))
      if (listFields(expandTemplates(word.text(), values)?.parts ?? []).length > 0)
        conversion.project.notes.add(
          word.at,
          `a template in ${key} stays text, as with Swarm: put it into a variable, and let a shell read that`,
          { isAdvice: true },
        );
}

function expand(value: Value, subject: string, values: TemplateValues, conversion: Conversion): void {
  const { parts, problems } = expandTemplates(value.text(), values) ?? {};
  if (parts === undefined) return;
  for (const problem of problems ?? []) conversion.note(value, `in ${subject}, ${problem}`);
  if (listFields(parts).length > 0) conversion.templates.set(value, parts);
  else if (parts.join("") !== value.text()) value.data = parts.join("");
}

/** Only the path of a bind mount on a board can differ among pods. */
function expandMount(mount: Value, values: TemplateValues, conversion: Conversion): void {
  const type = mount.getRequired("type").text();
  const source = mount.get("source");
  const declared = type === "volume" ? source && conversion.project.model.get("volumes", source.text()) : undefined;
  if (declared !== undefined) warnOfVolumeTemplates(declared, values, conversion);
  for (const path of [mount.getRequired("target"), ...(type === "bind" && source ? [source] : [])]) {
    const mayDiffer = path === source && !path.isRelativePath;
    if (mayDiffer || listFields(expandTemplates(path.text(), values)?.parts ?? []).length === 0)
      expand(path, `the mount's ${path.key}`, values, conversion);
    else
      conversion.note(
        path,
        `a template in the mount's ${path.key} stays text, because only an absolute path on the board can differ among pods: remove it`,
      );
  }
}

/** Services share a volume's declaration, and all replicas share its claim. */
function warnOfVolumeTemplates(declared: Value, values: TemplateValues, conversion: Conversion): void {
  const settings = declared.map();
  for (const value of [settings.get("name"), ...(settings.get("driver_opts")?.map().values() ?? [])])
    if (typeof value?.data === "string" && expandTemplates(value.data, values) !== undefined)
      conversion.note(
        value,
        `a template in a volume's ${value.key} stays text: put it into the absolute path of a bind mount, or use deploy.mode: global, with which each board has its own volume`,
      );
}

function collectValues(service: Value, pod: DraftPod, conversion: Conversion): TemplateValues {
  const stack = conversion.project.name;
  const board: Meaning = { part: { field: "BRAMBLE_BOARD_NAME" } };
  const stackLabels = { "com.docker.stack.namespace": stack, "com.docker.stack.image": service.get("image")?.text() };
  return {
    fields: {
      ".Service.ID": { part: hashName(`${conversion.projectKey}/${service.key}`) },
      ".Service.Name": { part: `${stack}_${service.key}` },
      ".Node.ID": board,
      ".Node.Hostname": board,
      ".Node.Platform.OS": { part: "linux" },
      ".Node.Platform.Architecture": {
        problem: "{{.Node.Platform.Architecture}} stays text: let the container run `uname -m`, which prints the same",
      },
      ".Task.ID": { part: { field: "BRAMBLE_POD_UID" } },
      ".Task.Name": { part: { field: "BRAMBLE_POD_NAME" } },
      // Swarm has no slots in a global service, and takes the node's id.
      ".Task.Slot": pod.isGlobal ? board : describeSlot(pod),
    },
    readLabel(key) {
      const label = service.get("deploy", "labels")?.map().get(key);
      if (label === undefined || !label.at.isSecret) return { part: label?.text() ?? ownValue(stackLabels, key) ?? "" };
      return { problem: "the template of a label with a secret value stays text: use that label's variable directly" };
    },
  };
}

function describeSlot({ replicas }: DraftPod): Meaning {
  if (replicas <= 1) return { part: "1" };
  return {
    part: { field: "BRAMBLE_POD_NAME" },
    problem:
      "{{.Task.Slot}} is the pod's name, which changes with each update, because replicas have no numbers. For a lasting name, use {{.Node.Hostname}} with deploy.mode: global, or write one service for each slot",
  };
}

/**
 * Returns the container's `env` for the variables that differ among pods, and for the fields that they and `mounts` refer to.
 * Takes those variables out of the model. Their texts stay there as variables of their own.
 */
export function takeTemplateVariables(service: Value, mounts: readonly Value[], { templates }: Conversion): Fields[] {
  const environment = service.get("environment")?.map() ?? new Map<string, Value>();
  const variables: Fields[] = [];
  const referred = mounts.flatMap((mount) => templates.get(mount.get("source") ?? mount) ?? []);
  let secretCount = 0;
  const hide = ({ at }: Value, text: string) => {
    secretCount += 1;
    const name = `BRAMBLE_SECRET_TEXT_${secretCount}`;
    environment.set(name, new Value(at, name, text));
    return `$(${name})`;
  };
  for (const [name, value] of [...environment]) {
    const parts = templates.get(value);
    if (parts === undefined || envVarName(name) !== undefined) continue;
    environment.delete(name);
    const [first, second] = parts;
    if (typeof first === "object" && second === undefined) {
      variables.push({ name, valueFrom: { fieldRef: { fieldPath: podFieldPaths[first.field] } } });
      continue;
    }
    const texts = parts.map((part) => (typeof part === "string" ? hide(value, part) : toReferences([part])));
    variables.push({ name, value: texts.join("") });
    referred.push(...parts);
  }
  return [...declareFields(referred), ...variables];
}

/** The variables through which `$(NAME)` reads the fields among `parts`. */
function declareFields(parts: readonly Part[]): Fields[] {
  return [...new Set(listFields(parts))].map((name) => ({
    name,
    valueFrom: { fieldRef: { fieldPath: podFieldPaths[name] } },
  }));
}
