/** The texts that stand in a pod's own manifest, where people put passwords as well as settings. */
import type { Container } from "#api/kinds/container.ts";
import type { PodTemplateSpec } from "#api/kinds/pod-template.ts";
import { contentVersion } from "#lib/content-version.ts";
import { memoize } from "#lib/memoize.ts";

/** Returns a digest of each text, by a key such as `web/command` or `web/SMTP_PW`. */
export const digestPlainValues = memoize(({ spec }: Pick<PodTemplateSpec, "spec">): Record<string, string> => {
  const entries = [...(spec.initContainers ?? []), ...spec.containers].flatMap((container) =>
    listTexts(container)
      .filter(([, texts]) => texts.some((text) => text !== ""))
      .map(([name, texts]) => [`${container.name}/${name}`, contentVersion(texts)] as const),
  );
  return Object.fromEntries(entries);
});

/** Returns `SMTP_PW` for the key `web/SMTP_PW`. */
export function namePlainValue(key: string): string {
  return key.slice(key.indexOf("/") + 1);
}

function listTexts(container: Container): readonly (readonly [name: string, texts: readonly string[]])[] {
  const { command = [], args = [], env = [], lifecycle } = container;
  const probes = [container.startupProbe, container.livenessProbe, container.readinessProbe];
  return [
    ["command", [...command, ...args]],
    ["health check", probes.flatMap(listActionTexts)],
    ["hook", [lifecycle?.postStart, lifecycle?.preStop].flatMap(listActionTexts)],
    ...env.map(({ name, value = "" }) => [name, [value]] as const),
  ];
}

type Action = Pick<NonNullable<Container["livenessProbe"]>, "exec" | "httpGet">;

function listActionTexts(action: Action | undefined): readonly string[] {
  const { path = "", httpHeaders = [] } = action?.httpGet ?? {};
  const query = path.split("?").slice(1);
  return [...(action?.exec?.command ?? []), ...query, ...httpHeaders.map(({ value }) => value)];
}
