/**
 * Converts image names to and from Podman's form. Podman shows each name with its registry, uses `localhost` for an
 * image that was built or loaded without one, and finds a short name in any registry.
 */
import type Dockerode from "dockerode";
import { digestPattern, fullImageName, shortImageName } from "#api/rules/images/image-name.ts";
import { dial } from "../docker/dial.ts";
import { callIgnoringStatuses } from "../docker/docker-errors.ts";

const local = "localhost/";

/** The names under which Podman may have `reference`, in the order of preference. */
export function podmanNames(reference: string): readonly string[] {
  if (digestPattern.test(reference)) return [reference];
  const full = fullImageName(reference);
  const short = shortImageName(full);
  return short === full ? [full] : [full, `${local}${short}`];
}

/** The names that pods may use for an image that Podman shows as `name`. */
export function imageNamesForPods(name: string): readonly string[] {
  return name.startsWith(local) ? [name.slice(local.length), name] : [shortImageName(name)];
}

/** Finds the name under which Podman has an image; undefined if it lacks the image. */
export async function findPodmanName(docker: Dockerode, reference: string): Promise<string | undefined> {
  for (const name of podmanNames(reference)) if (await hasImage(docker, name)) return name;
  return undefined;
}

/** An inspection would answer this too, but reads the image's configuration and adds up its layers. */
async function hasImage(docker: Dockerode, name: string): Promise<boolean> {
  const request = { path: `/v4.3.0/libpod/images/${name}/exists`, method: "GET", statusCodes: { 204: true } };
  return (await callIgnoringStatuses([404], () => dial(docker, request).then(() => true))) ?? false;
}
