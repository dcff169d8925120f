/** A service's image, and how to build it. */

import { fullImageName } from "#api/rules/images/image-name.ts";
import { builtImageAnnotation } from "#capabilities/rollouts/contract/annotations.ts";
import { findBuildOfService } from "#migrations/contract/service-builds.ts";
import type { Project } from "../load/load-project.ts";
import type { Place } from "../notes.ts";
import { resolvePath } from "../project-files.ts";
import type { Value } from "../value.ts";
import type { Conversion, Fields } from "./conversion.ts";
import type { DraftPod } from "./draft-pod.ts";

export interface Build {
  readonly at: Place;
  readonly image: string;
  /** The image's further names from `build.tags`. */
  readonly tags: readonly string[];
  /** The target platform, such as `linux/arm64`, if the Compose file names one. */
  readonly platform: string | undefined;
  /** Arguments for `docker build`, without tag and platform. The last one is the build context. */
  readonly args: readonly string[];
  /** The Dockerfile, if `args` ask for it on standard input. */
  readonly input: string | undefined;
}

export function readBuildSettings(service: Value, project: Project): Build | undefined {
  const build = service.get("build");
  if (build === undefined) return undefined;
  const context = build.getRequired("context").text();
  const file = build.get("dockerfile")?.text() ?? "";
  const input = build.get("dockerfile_inline")?.text();
  const keyValueFlags = (key: string, flag: string) =>
    (build.get(key)?.entries() ?? []).flatMap(([name, value]) =>
      value.data === null ? [] : `--${flag}=${name}=${value.text()}`,
    );
  const args = [
    `--file=${input === undefined ? (context.startsWith("/") ? resolvePath(context, file) : file) : "-"}`,
    ...keyValueFlags("args", "build-arg"),
    ...keyValueFlags("labels", "label"),
    ...["target", "network"].flatMap((key) => (build.get(key) ? `--${key}=${build.getRequired(key).text()}` : [])),
    ...["no_cache", "pull"].flatMap((key) => (build.get(key)?.asBoolean() ? `--${key.replace("_", "-")}` : [])),
    context,
  ];
  const [image, ...tags] = listBuiltNames(service, project);
  return { at: build.at, image, tags, platform: service.get("platform")?.text(), args, input };
}

/** The names that the build of a service gives its image. */
function listBuiltNames(service: Value, project: Project): readonly [string, ...string[]] {
  const tags = (service.get("build")?.itemsAt("tags") ?? []).map((tag) => tag.text());
  return [service.get("image")?.text() || `${project.name}-${service.key.toLowerCase()}`, ...tags];
}

/**
 * Lists the images that the project builds and its active services use, by their full names. The service that builds one may
 * be in a profile that is not active.
 */
export function listUsedBuiltImages(project: Project): readonly string[] {
  const builders = [...project.services, ...project.inactiveServices].filter((service) => service.get("build"));
  const built = new Set(builders.flatMap((service) => listBuiltNames(service, project)).map(fullImageName));
  const used = project.services.flatMap((service) => [
    listBuiltNames(service, project)[0],
    ...service.itemsAt("volumes").flatMap((mount) => readMountedImage(mount) ?? []),
  ]);
  return [...built.intersection(new Set(used.map(fullImageName)))];
}

function readMountedImage(mount: Value): string | undefined {
  return mount.get("type")?.text() === "image" ? mount.get("source")?.text() : undefined;
}

/** Makes the build of an image a part of the pod, so that a new one replaces the pod. Returns whether there is a build. */
export function followBuild(image: string, pod: DraftPod, { options }: Conversion, service?: Value): boolean {
  const version = options.builds?.get(fullImageName(image)) ?? findBuildOfService(options.builds, service?.key);
  if (version === undefined) return false;
  pod.contents.push(version);
  pod.addToAnnotation(builtImageAnnotation, version);
  return true;
}

export function convertImage(service: Value, pod: DraftPod, conversion: Conversion): Fields {
  const build = readBuildSettings(service, conversion.project);
  const image = build?.image ?? service.getRequired("image").text();
  if (!/^[a-z\d][\w./:@-]*(?<![:/])$/i.test(image))
    throw (service.get("image") ?? service).error(
      `${JSON.stringify(image)} is not the name of an image: if it has a variable, set that in .env`,
    );
  if (!followBuild(image, pod, conversion, service) && build !== undefined)
    conversion.note(
      service.getRequired("build"),
      `${image} is not built here: \`bramble apply\` builds it, or use \`docker build\` and \`bramble image load\``,
    );
  const policy = service.get("pull_policy");
  const text = policy?.text() ?? "missing";
  if (policy !== undefined && !["always", "never", "missing", "if_not_present", "build"].includes(text))
    conversion.note(
      policy,
      `pull_policy ${text} is treated as the policy missing: write always, and use \`bramble compose up --force-recreate\` to get a new build`,
    );
  return { image, imagePullPolicy: text === "always" ? "Always" : text === "never" ? "Never" : "IfNotPresent" };
}
