/** The files that release 0.9.0 has kept of a Compose project list its builds by service, and not by image. */
export function findBuildOfService(builds: ReadonlyMap<string, string> | undefined, service: string | undefined) {
  return service === undefined ? undefined : builds?.get(service);
}
