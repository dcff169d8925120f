/** Warnings about pods that are valid but probably mistaken, or that use deprecated names. */

import { ownValue } from "#lib/own-value.ts";
import type { Container } from "../kinds/container.ts";
import type { PodSpec } from "../kinds/pod-spec.ts";
import { appArmorAnnotation } from "../kinds/security-context.ts";
import type { Volume } from "../kinds/volume.ts";
import { causesText } from "../validation/cause.ts";
import { validateUnique } from "../validation/checks.ts";
import { placementWarnings } from "./selector-warnings.ts";
import { byteWarnings, typoWarnings } from "./typing-warnings.ts";

const useField = (field: string) => `use the "${field}" field instead`;
const useLabel = (label: string) => `use "${label}" instead`;

const formerLabels: Readonly<Record<string, string>> = {
  "beta.kubernetes.io/arch": `deprecated since v1.14; ${useLabel("kubernetes.io/arch")}`,
  "beta.kubernetes.io/os": `deprecated since v1.14; ${useLabel("kubernetes.io/os")}`,
  "beta.kubernetes.io/instance-type": `deprecated since v1.17; ${useLabel("node.kubernetes.io/instance-type")}`,
  "failure-domain.beta.kubernetes.io/region": `deprecated since v1.17; ${useLabel("topology.kubernetes.io/region")}`,
  "failure-domain.beta.kubernetes.io/zone": `deprecated since v1.17; ${useLabel("topology.kubernetes.io/zone")}`,
};

/** Deprecated annotations, matched by prefix because some names end with a container name. */
const formerAnnotations: readonly (readonly [prefix: string, message: string])[] = [
  ["scheduler.alpha.kubernetes.io/critical-pod", `non-functional in v1.16+; ${useField("priorityClassName")}`],
  ["security.alpha.kubernetes.io/sysctls", `non-functional in v1.11+; ${useField("sysctls")}`],
  ["security.alpha.kubernetes.io/unsafe-sysctls", `non-functional in v1.11+; ${useField("sysctls")}`],
  ["seccomp.security.alpha.kubernetes.io/pod", `non-functional in v1.27+; ${useField("seccompProfile")}`],
  ["container.seccomp.security.alpha.kubernetes.io/", `non-functional in v1.27+; ${useField("seccompProfile")}`],
  [appArmorAnnotation, `deprecated since v1.30; ${useField("appArmorProfile")}`],
];

/** Returns additional warnings about one container, without its field path. */
export type ContainerWarnings = (spec: PodSpec, container: Container) => readonly string[];

/** Returns warnings for a pod spec at `path`, such as `spec.template.spec`, and for the pod's annotations. */
export function podWarnings(
  spec: PodSpec,
  annotations: Readonly<Record<string, string>> | undefined,
  path: string,
  further?: ContainerWarnings,
): readonly string[] {
  const found: string[] = [];
  for (const label of Object.keys(spec.nodeSelector ?? {})) {
    const former = ownValue(formerLabels, label);
    if (former !== undefined) found.push(`${path}.nodeSelector[${label}]: ${former}`);
  }
  for (const name of Object.keys(annotations ?? {})) {
    const former = formerAnnotations.find(([prefix]) => name.startsWith(prefix));
    if (former !== undefined && !hasReplacementField(name, spec))
      found.push(`${path.replace(/spec$/, "metadata")}.annotations[${name}]: ${former[1]}`);
  }
  for (const field of ["initContainers", "containers"] as const)
    for (const [index, container] of (spec[field] ?? []).entries())
      found.push(
        ...containerWarnings(container, `${path}.${field}[${index}]`),
        ...(further?.(spec, container) ?? []).map((text) => `${path}.${field}[${index}]: ${text}`),
      );
  for (const [index, volume] of (spec.volumes ?? []).entries())
    found.push(...volumeWarnings(volume, `${path}.volumes[${index}]`));
  if (spec.terminationGracePeriodSeconds < 0)
    found.push(`${path}.terminationGracePeriodSeconds: must be >= 0; negative values are treated as 1`);
  return [...found, ...duplicateWarnings(spec, path), ...placementWarnings(spec, path)];
}

/** Whether the field that replaced an annotation is set too, as in manifests that also support old Kubernetes. */
function hasReplacementField(annotation: string, spec: PodSpec): boolean {
  const field = annotation.startsWith(appArmorAnnotation)
    ? "appArmorProfile"
    : annotation.includes("seccomp.")
      ? "seccompProfile"
      : undefined;
  if (field === undefined) return false;
  const containers = [...(spec.initContainers ?? []), ...spec.containers];
  const own = containers.find(({ name }) => annotation.endsWith(`/${name}`));
  return (own?.securityContext?.[field] ?? spec.securityContext?.[field]) !== undefined;
}

function containerWarnings(container: Container, path: string): string[] {
  const { env = [] } = container;
  const found = portWarnings(container, path);
  const names = new Set<string>();
  for (const [index, { name, value = "" }] of env.entries()) {
    const itself = `$(${name})`;
    const extendsFormer = value !== itself && value.includes(itself);
    if (names.has(name) && !extendsFormer)
      found.push(
        `${path}.env[${index}]: hides previous definition of "${name}", which may be dropped when using apply`,
      );
    names.add(name);
  }
  return [...found, ...typoWarnings(container, path)];
}

/** Warns about duplicate list elements and empty names. */
function duplicateWarnings({ imagePullSecrets = [], hostAliases = [] }: PodSpec, path: string): string[] {
  const names = imagePullSecrets.map(({ name = "" }) => name);
  const repeated = [
    ...validateUnique(names, (index) => `${path}.imagePullSecrets[${index}].name`),
    ...validateUnique(
      hostAliases.map(({ ip }) => ip),
      (index) => `${path}.hostAliases[${index}].ip`,
    ),
  ];
  return [
    ...repeated.map((cause) => causesText([cause])),
    ...(names.includes("") ? [`${path}.imagePullSecrets[${names.indexOf("")}].name: invalid empty name ""`] : []),
  ];
}

function volumeWarnings(
  { emptyDir, gitRepo, secret, configMap, downwardAPI, projected }: Volume,
  path: string,
): string[] {
  const sources = projected?.sources ?? [];
  const files = [secret, configMap, downwardAPI].flatMap((source) => source?.items?.map((item) => item.path) ?? []);
  const tokens = sources.flatMap(({ serviceAccountToken }) => serviceAccountToken?.path ?? []);
  const [overlap] = validateUnique([...files, ...tokens], () => path);
  const isEmpty = (source: object) => Object.values(source).every((member) => member === undefined);
  return [
    ...byteWarnings(emptyDir?.sizeLimit, `${path}.emptyDir.sizeLimit`),
    ...(gitRepo === undefined
      ? []
      : [`${path}.gitRepo: deprecated in v1.11; clone into an emptyDir in an init container`]),
    ...(overlap === undefined ? [] : [`${path}: overlapping paths: ${overlap.message}`]),
    ...(sources.some(isEmpty) ? [`${path}.projected: one of the sources is empty`] : []),
  ];
}

function portWarnings({ ports = [] }: Container, path: string): string[] {
  return ports.flatMap(({ hostIP, hostPort }, index) =>
    hostIP !== undefined && !hostPort ? `${path}.ports[${index}]: hostIP set without hostPort` : [],
  );
}
