/** The demo's boards: their names, their labels, and what is wrong with some of them. */
import { siteLabel } from "#api/board-labels.ts";

export const voterCount = 3;
/** All run in one process, which gets slow beyond this. */
export const boardsMax = 100;

/** A board that is `offline` loses its power once it has run the first version. One that is `pinned` stays on it. */
export type Peculiarity = "pinned" | "hot" | "full" | "offline";

export interface PlannedBoard {
  readonly name: string;
  /** The address that the board shows. It is reserved for examples (RFC 5737), so that no link leads to a real machine. */
  readonly shownAddress: string;
  readonly isVoter: boolean;
  readonly labels: Readonly<Record<string, string>>;
  readonly peculiarity: Peculiarity | undefined;
}

export const firstSite = "harbour";
export const canaryLabels = { canary: "true" };

const sites = [firstSite, "market", "station"];
/** By the board's number. */
const canaries = [4, 5];
const peculiarities = new Map<number, Peculiarity>([
  [6, "pinned"],
  [7, "hot"],
  [8, "full"],
  [9, "offline"],
  [14, "offline"],
]);

/** The voters alone are a home. With more boards, they are a fleet of kiosks at three sites. */
export function planBoards(count: number): readonly PlannedBoard[] {
  return Array.from({ length: count }, (_, index) => {
    const number = index + 1;
    const labels = {
      [siteLabel]: sites[index % sites.length] ?? firstSite,
      screen: number % 4 === 0 ? "portrait" : "landscape",
      ...(canaries.includes(number) && canaryLabels),
    };
    return {
      name: `pi-${number}`,
      shownAddress: `192.0.2.${10 + number}`,
      isVoter: number <= voterCount,
      labels: count > voterCount ? labels : {},
      peculiarity: peculiarities.get(number),
    };
  });
}
