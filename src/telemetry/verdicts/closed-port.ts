/** Compares the ports by which a pod is reached with those at which it listens. When in doubt, it finds nothing. Pure. */
import {
  isEphemeral,
  isReportedPort,
  type OpenPort,
  type PodPorts,
  quietSecondsUntil,
} from "#protocol/telemetry/open-ports.ts";
import type { ReachedPort } from "./reached-ports.ts";

/** A port that leads to a pod, but to no program. */
export interface ClosedPort {
  readonly reached: ReachedPort;
  /** The program's loopback address, if it listens at the port only there. */
  readonly onlyAt: string | undefined;
  /** The ports at which the program can be reached instead. */
  readonly others: readonly OpenPort[];
  /** Such as `nothing listens at port 3000; the program listens at 8080`. */
  readonly words: string;
  /** The program may only need more time. */
  readonly isStarting: boolean;
  /** The pod answers at another of the ports that lead to it. */
  readonly isServing: boolean;
}

type Port = { readonly port: number; readonly protocol?: string | undefined };

const namedPortsMax = 3;

/**
 * Many programs use only some of their published ports, so one that answers is enough. Only the port of an Ingress must
 * answer itself.
 */
export function findClosedPort(all: readonly ReachedPort[], { open, quietSeconds }: PodPorts): ClosedPort | undefined {
  const findOpen = (wanted: Port) => open.find((each) => formatPort(each) === formatPort(wanted));
  const reachable = open.filter(({ onlyAt }) => onlyAt === undefined);
  const answers = (wanted: Port) => !isReportedPort(wanted) || reachable.some((each) => each === findOpen(wanted));
  const isServing = all.some(answers);
  const closed = all.filter((each) => !answers(each) && (!isServing || each.usedBy === "ingress"));
  const reached = closed.find(findOpen) ?? closed[0];
  if (reached === undefined) return undefined;
  const onlyAt = findOpen(reached)?.onlyAt;
  const others = reachable.filter((each) => !isEphemeral(each));
  const listensElsewhere = others.some(({ protocol = "TCP" }) => protocol === reached.protocol);
  // A worker that opens no port often has a Service only because its chart was made from a template.
  if (onlyAt === undefined && !listensElsewhere && closed.every(({ usedBy }) => usedBy === "pods")) return undefined;
  const limit = onlyAt !== undefined ? "loopback" : listensElsewhere ? "wrongPort" : "noPort";
  const isStarting = quietSeconds < quietSecondsUntil[limit];
  const found = { reached, onlyAt, others, isStarting, isServing };
  const nothing = `nothing listens at port ${formatPorts(closed, "or")}`;
  if (isStarting) return { ...found, words: `${nothing} yet` };
  if (onlyAt !== undefined)
    return { ...found, words: `the program listens at port ${formatPort(reached)} only on ${onlyAt}` };
  if (others.length === 0) return { ...found, words: nothing };
  return { ...found, words: `${nothing}; the program listens at ${formatPorts(others, "and")}` };
}

/** Such as `80, 443 and 53/udp`. */
export function formatPorts(ports: readonly Port[], conjunction: "and" | "or"): string {
  const all = [...new Set(ports.map(formatPort))];
  const isLong = all.length > namedPortsMax + 1;
  const named = isLong ? [...all.slice(0, namedPortsMax), `${all.length - namedPortsMax} others`] : all;
  return named.length < 2 ? named.join("") : `${named.slice(0, -1).join(", ")} ${conjunction} ${named.at(-1)}`;
}

function formatPort({ port, protocol = "TCP" }: Port): string {
  return protocol === "TCP" ? `${port}` : `${port}/${protocol.toLowerCase()}`;
}
