/** What a board publishes about its place in the network. It changes with the network, not with the fleet. */
import { z } from "zod";
import { placeAnnotation } from "./mesh-annotations.ts";
import { defineBoardReport } from "./meta/json-annotation.ts";

const names = z.array(z.string()).readonly().optional();

const placeSchema = z.object({
  /** The network of the board's address, such as `192.168.1.0/24`. */
  lan: z.string(),
  /** A hash of the hardware address of that network's router. It tells two sites with the same addresses apart. */
  router: z.string().optional(),
  /** The voters to which the board has no direct path. */
  missedVoters: names,
  /** The voters outside its LAN that get its packets from its own address, so without NAT. */
  seenBy: names,
  /** Other LANs, by `nameLan`, in which a board has answered it directly. */
  reachedLans: names,
  /** The boards to which it should have a direct path, but has none. */
  relayed: names,
  /** Whether the board is a voter with a metered link, so that other relays come first. */
  isMetered: z.boolean().optional(),
});
export type Place = z.infer<typeof placeSchema>;
export type Lan = Pick<Place, "lan" | "router">;
export type PlaceList = Exclude<keyof Place, keyof Lan | "isMetered">;

/** Every board gets every place, so a longer one counts as damaged. */
export const placeLengthMax = 8_192;
/** Only `relayed` can get so long. The rest is space for the other lists. */
const listLengthMax = 6_000;

const report = defineBoardReport(placeAnnotation, placeSchema);
export const placeReport: typeof report = {
  ...report,
  read(node) {
    const isTooLong = (node.metadata.annotations?.[placeAnnotation]?.length ?? 0) > placeLengthMax;
    return isTooLong ? { state: "unreadable" } : report.read(node);
  },
};

export function nameLan({ lan, router }: Lan, site: string | undefined): string {
  return [lan, router, site].filter((part) => part !== undefined).join(" ");
}

/** An unknown router may be any. */
export function isSameLan(one: Lan, other: Lan): boolean {
  return one.lan === other.lan && (one.router ?? other.router) === (other.router ?? one.router);
}

export function lists(place: Place | undefined, list: PlaceList, name: string): boolean {
  return place?.[list]?.includes(name) === true;
}

/** Adds a name to one of the lists, or removes it. An empty list is left out, and a full one stays as it is. */
export function withListed(place: Place, list: PlaceList, name: string, isListed: boolean): Place {
  if (lists(place, list, name) === isListed) return place;
  const { [list]: before = [], ...rest } = place;
  const after = isListed ? [...before, name].sort() : before.filter((each) => each !== name);
  if (isListed && JSON.stringify(after).length > listLengthMax) return place;
  return after.length === 0 ? rest : { ...rest, [list]: after };
}

/** Returns the place of a board that finds itself in `lan`. What it has learned in another LAN does not count there. */
export function movePlace(place: Place, lan: Lan): Place {
  if (!isSameLan(place, lan)) return lan;
  return lan.router === undefined ? place : { ...place, router: lan.router };
}
