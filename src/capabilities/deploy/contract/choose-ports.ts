/** Checks the ports of the form, and chooses free ones on the local network. */
import { FieldError } from "#lib/errors.ts";
import type { ImageForm, PortRow } from "./image-form.ts";

/** The ports that are in use at the boards' addresses. Keys are like `53/UDP`; values name the holder. */
export interface HeldPorts {
  readonly onEveryBoard: ReadonlyMap<string, string>;
  /** The host ports of pods. A LoadBalancer would take them over, but a pod on another board can use them, too. */
  readonly onSomeBoards: ReadonlyMap<string, string>;
  /** Whether each LoadBalancer gets an address of its own, where every port is free. */
  readonly hasLanRange: boolean;
}

export const noHeldPorts: HeldPorts = { onEveryBoard: new Map(), onSomeBoards: new Map(), hasLanRange: false };

export interface ChosenPort {
  readonly containerPort: number;
  readonly servicePort: number;
  readonly protocol: PortRow["protocol"];
  /** The holder of the container's port on the local network, if another port was chosen because of it. */
  readonly avoided?: string;
}

/** The ports of Ingresses. The form never proposes them, because the next name would need them. */
export const webPorts = [80, 443];
export const webPortHolder = "the fleet's web sites";

const portMax = 65_535;
const privilegedPortMax = 1_023;
/** A port that is taken moves by this much, as people expect: from 80 to 8080, and from 443 to 8443. */
const privilegedPortShift = 8_000;

/** Returns one port for each row that is filled in. Throws `FieldError`. */
export function chooseServicePorts(
  { ports, reach }: Pick<ImageForm, "ports" | "reach">,
  held: HeldPorts,
): ChosenPort[] {
  const rows = ports
    .map(({ port, lanPort, protocol }, index) => ({
      port: port.trim(),
      lanPort: reach === "lan" ? lanPort.trim() : "",
      protocol,
      field: `ports.${index}`,
    }))
    .filter(({ port, lanPort }) => port !== "" || lanPort !== "");
  const holders = findHolders(reach, held);
  const reserve = (port: number, protocol: string, field: string): number => {
    const holder = holders.get(`${port}/${protocol}`);
    const remedy = reach === "host" ? "Choose another way to reach the application" : "Choose another port";
    if (holder !== undefined) throw new FieldError(field, `Port ${port} is taken by ${holder}. ${remedy}.`);
    holders.set(`${port}/${protocol}`, "another row of this form");
    return port;
  };
  // The ports that the user has asked for come first, so that no automatic choice takes them.
  const asked = rows.map((row) => {
    const key = reach === "lan" ? "lanPort" : "port";
    const field = `${row.field}.${key}`;
    return row[key] === "" ? undefined : reserve(parsePort(row[key], field), row.protocol, field);
  });
  for (const port of webPorts) if (!holders.has(`${port}/TCP`)) holders.set(`${port}/TCP`, webPortHolder);
  return rows.map(({ port, protocol, field }, index) => {
    const containerPort = parsePort(port, `${field}.port`);
    const servicePort = asked[index];
    if (servicePort !== undefined) return { containerPort, servicePort, protocol };
    const avoided = holders.get(`${containerPort}/${protocol}`);
    const free = findFreePort(containerPort, protocol, holders);
    if (free > portMax)
      throw new FieldError(`${field}.lanPort`, `Port ${port} and all above it are taken. Enter a port on the network.`);
    return { containerPort, servicePort: reserve(free, protocol, field), protocol, ...(avoided && { avoided }) };
  });
}

function findHolders(reach: ImageForm["reach"], held: HeldPorts): Map<string, string> {
  if (reach === "host") return new Map(held.onEveryBoard);
  return new Map(reach === "fleet" || held.hasLanRange ? [] : [...held.onSomeBoards, ...held.onEveryBoard]);
}

function findFreePort(wanted: number, protocol: string, holders: ReadonlyMap<string, string>): number {
  let port = wanted;
  while (holders.has(`${port}/${protocol}`)) port += port <= privilegedPortMax ? privilegedPortShift : 1;
  return port;
}

export function parsePort(text: string, field: string): number {
  if (text === "") throw new FieldError(field, "Enter the port on which the program in the container listens.");
  const port = /^\d{1,5}$/.test(text) ? Number(text) : 0;
  if (port < 1 || port > portMax)
    throw new FieldError(field, `"${text}" is not a port. Enter a number from 1 to ${portMax}.`);
  return port;
}
