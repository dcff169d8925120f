/** Finds and changes the containers in a workload's template. `bramble set` and the dashboard share it. */
import { UsageError } from "#lib/errors.ts";
import type { EnvFromSource, EnvVar } from "../kinds/container.ts";
import { isPlainObject } from "../meta/schema.ts";
import type { PlainObject } from "./manifests/manifest-object.ts";

export interface TemplateContainer {
  readonly name: string;
  image?: string;
  env?: readonly EnvVar[];
  readonly envFrom?: readonly EnvFromSource[];
}

/** The `value` or the `valueFrom` of a variable. */
export type VariableSource = Omit<EnvVar, "name">;

/** Lists the containers in the `spec` of a pod or workload, init containers last. They are not copied. */
export function listContainers(spec: unknown): readonly TemplateContainer[] {
  if (!isPlainObject(spec)) return [];
  const template = spec["template"] ?? spec["jobTemplate"];
  if (isPlainObject(template)) return listContainers(template["spec"]);
  return [spec["containers"], spec["initContainers"]].flatMap((list) => (Array.isArray(list) ? list : []));
}

/** Sets a variable in its place, because later ones may refer to it. Null removes it. */
export function setVariable(container: TemplateContainer, name: string, source: VariableSource | null): void {
  const { env = [] } = container;
  const isKnown = env.some((variable) => variable.name === name);
  const replacement = source === null ? [] : [{ name, ...source }];
  if (isKnown) container.env = env.flatMap((variable) => (variable.name === name ? replacement : [variable]));
  else if (source !== null) container.env = [...env, ...replacement];
}

/** Escapes `$`, because Kubernetes would expand `$(NAME)` and read `$$` as `$`. */
export function escapeDollars(text: string): string {
  return text.replaceAll(/\$(?=[$(])/g, "$$$$");
}

/** Returns the text that a container gets for a variable's `value`; undefined if that refers to another variable. */
export function unescapeDollars(value: string): string | undefined {
  return /\$\([^()]*\)/.test(value.replaceAll("$$", " ")) ? undefined : value.replaceAll("$$", "$");
}

/** Throws `UsageError` if the container was removed since the user chose it. */
export function requireContainer({ spec }: PlainObject, name: string): TemplateContainer {
  const container = listContainers(spec).find((each) => each.name === name);
  if (container === undefined) throw new UsageError(`The container ${name} does not exist any more.`);
  return container;
}
