/** Words for a board's cable or Wi-Fi, as the dashboard and the commands share them. Pure. */
import { toOneLine } from "#lib/one-line.ts";
import type { BoardConnection } from "./node-telemetry.ts";

/** From here down, a radio repeats many packets and may lose its access point. */
const weakDbm = -75;

export function isSignalWeak(connection: BoardConnection | undefined): boolean {
  return connection?.signalDbm !== undefined && connection.signalDbm <= weakDbm;
}

/** Such as `cable`, or `Wi-Fi Barn (-80 dBm, weak)`. */
export function describeConnection(connection: BoardConnection): string {
  const { kind, network, signalDbm, problem } = connection;
  if (kind === "cable") return kind;
  if (kind === "other") return toOneLine(`other (${connection.interface})`);
  const notes = signalDbm === undefined ? problem : `${signalDbm} dBm${isSignalWeak(connection) ? ", weak" : ""}`;
  return toOneLine(["Wi-Fi", network, notes && `(${notes})`].filter(Boolean).join(" "));
}
