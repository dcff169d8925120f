/** Returns the interface of the default route with the lowest metric. `routes` is the text of `/proc/net/route`. */
export function defaultLink(routes: string): string | undefined {
  return defaultLinks(routes)[0];
}

/** Lists the interfaces that have a default route, the lowest metric first. */
export function defaultLinks(routes: string): string[] {
  return routes
    .split("\n")
    .map((line) => line.split(/\s+/))
    .filter(([, destination, , , , , , mask]) => destination === "00000000" && mask === destination)
    .sort(([, , , , , , one], [, , , , , , other]) => Number(one) - Number(other))
    .map(([link = ""]) => link);
}

/** Returns the interface of the default route, or the first LAN interface if there is no default route. */
export function mainLink(route: string): string | undefined {
  const names = route
    .split("\n")
    .slice(1)
    .map((line) => line.split(/\s+/)[0] ?? "");
  return defaultLink(route) ?? names.find((name) => name !== "" && !/^(docker|br-|bramble)/.test(name));
}
