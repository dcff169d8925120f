/**
 * Rules for pods and templates that earlier releases did not have. They apply only to what a client submits: a stored
 * template must still get its pods, and a static pod must go on running.
 */
import type { ApiObject } from "../meta/object-meta.ts";
import { isPlainObject } from "../meta/schema.ts";
import type { AnyResource } from "../resource.ts";
import { type Cause, invalid, required } from "../validation/cause.ts";
import { dnsSubdomain } from "../validation/names.ts";
import { validateIpAddress } from "../validation/network.ts";
import type { PodSpec } from "./pod-spec.ts";

/** Of a pod, a workload, a CronJob and a PodTemplate. */
const specPaths = ["spec", "spec.template.spec", "spec.jobTemplate.spec.template.spec", "template.spec"].map((path) =>
  path.split("."),
);

/** Kubernetes' limits, which are those of the C libraries. */
const nameserversMax = 3;
const searchesMax = 32;
const searchCharactersMax = 2048;

/** `object` is one that the schema of `resource` has parsed. Objects without a pod spec have no causes. */
export function validateSubmittedPod(resource: AnyResource, object: ApiObject): Cause[] {
  if (resource.isCustom === true) return [];
  return specPaths.flatMap((steps) => {
    const spec = steps.reduce<unknown>((value, step) => (isPlainObject(value) ? value[step] : undefined), object);
    if (!isPodSpec(spec)) return [];
    const path = steps.join(".");
    return [
      ...validateImages(spec, path),
      ...validateDnsConfig(spec, `${path}.dnsConfig`),
      ...(spec.hostAliases ?? []).flatMap(({ ip }, index) => validateIpAddress(ip, `${path}.hostAliases[${index}].ip`)),
    ];
  });
}

/** No other spec of a built-in kind has containers. */
function isPodSpec(value: unknown): value is PodSpec {
  return isPlainObject(value) && Array.isArray(value["containers"]);
}

/** Refuses what editors and web pages put into a text. Other invalid names are accepted, as by Kubernetes, with a warning. */
function validateImages(spec: PodSpec, path: string): Cause[] {
  return (["initContainers", "containers", "ephemeralContainers"] as const).flatMap((list) =>
    (spec[list] ?? []).flatMap(({ image = "" }, index) => {
      const [odd] = /[^ -~]|["'`]/u.exec(image.trim()) ?? [];
      return odd === undefined ? [] : [invalid(`${path}.${list}[${index}].image`, image, characterMistake(odd))];
    }),
  );
}

function characterMistake(character: string): string {
  if (/[\u2018-\u201F\u00AB\u00BB]/.test(character)) return "curly quotes do not quote: remove them, or use \" or '";
  if (/["'`]/.test(character)) return "must not contain quotes: remove them";
  const code = (character.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, "0");
  return `must not contain the character U+${code}, which may be invisible or look like another one: type the name anew`;
}

function validateDnsConfig({ dnsConfig }: PodSpec, path: string): Cause[] {
  const { nameservers = [], searches = [], options = [] } = dnsConfig ?? {};
  const causes = nameservers.flatMap((server, index) => validateIpAddress(server, `${path}.nameservers[${index}]`));
  if (nameservers.length > nameserversMax)
    causes.push(invalid(`${path}.nameservers`, nameservers, `must not have more than ${nameserversMax} nameservers`));
  if (searches.length > searchesMax)
    causes.push(invalid(`${path}.searches`, searches, `must not have more than ${searchesMax} search paths`));
  if (searches.join(" ").length > searchCharactersMax) {
    const detail = `must not have more than ${searchCharactersMax} characters (including spaces) in the search list`;
    causes.push(invalid(`${path}.searches`, searches, detail));
  }
  for (const [index, search] of searches.entries()) {
    const wrong = searchMistake(search);
    if (wrong !== undefined) causes.push(invalid(`${path}.searches[${index}]`, search, wrong));
  }
  for (const [index, { name = "", value = "" }] of options.entries()) {
    const at = `${path}.options[${index}]`;
    if (name === "") causes.push(required(at, "must not be empty"));
    for (const [field, text] of Object.entries({ name, value }))
      if (/[\s\p{Cc}]/u.test(text))
        causes.push(invalid(`${at}.${field}`, text, "must not contain spaces, line breaks or control characters"));
  }
  return causes;
}

/** As Kubernetes, this allows the root `.`, a final dot, and underscores except at the end of a label. */
function searchMistake(search: string): string | undefined {
  if (search === ".") return undefined;
  return dnsSubdomain(search.replace(/\.$/, "").replaceAll(/_(?=[^.])/g, "a"));
}
