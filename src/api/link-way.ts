/** The ways by which a board reaches a voter (`docs/design/mqtt-links.md`). */
import { z } from "zod";
import { defineBoardReport } from "./meta/json-annotation.ts";

/** The best one first. */
export const wayKinds = ["mqttPort", "apiPort", "proxy"] as const;

export const linkWaySchema = z.object({
  kind: z.enum(wayKinds).meta({ description: "The voter's MQTT port, its API port, or that through an HTTP proxy." }),
  server: z.string().max(300).meta({ description: "The name or address that the board dials, with its port." }),
  proxy: z.string().max(300).optional().meta({ description: "The proxy's host and port, without its login." }),
});
export type LinkWay = Readonly<z.infer<typeof linkWaySchema>>;

/** On Nodes, by the board: its way to a voter, as JSON. Absent or empty while that is the MQTT port. */
export const linkWayAnnotation = "bramble.io/link-way";
export const linkWayReport = defineBoardReport(linkWayAnnotation, linkWaySchema);

export function describeWay({ kind, server, proxy }: LinkWay): string {
  if (kind === "proxy") return `${server}, through the proxy ${proxy}`;
  return `${server}, the voter's ${kind === "apiPort" ? "API" : "MQTT"} port`;
}

export function isSameWay(one: LinkWay | undefined, other: LinkWay | undefined): boolean {
  return one?.kind === other?.kind && one?.server === other?.server && one?.proxy === other?.proxy;
}
