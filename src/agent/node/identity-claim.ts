/**
 * Finds two machines that run with one identity, as after a card was cloned. Each boot of a board writes a claim on its Node.
 * A boot that is over writes nothing more, so a board that moved or rebooted meets no other claim than its own. One that runs
 * and finds a later claim has a copy, and refuses that claim. Pure.
 */

/** `<own claim> <refused claim>…` */
export const claimAnnotation = "bramble.io/claim";
const refusedMax = 8;

export interface Claims {
  /** `<revision>/<boot id>`, with the Node's revision when this boot first saw it. Undefined until then. */
  readonly own: string | undefined;
  readonly refused: readonly string[];
  /** The claim on the Node when this process first saw it. After a restore from a snapshot, it may have a later revision. */
  readonly earlier: string | undefined;
}

export const noClaims: Claims = { own: undefined, refused: [], earlier: undefined };

export interface ShownClaim {
  /** The annotation; empty if there is none. */
  readonly text: string;
  readonly resourceVersion: string;
}

export interface ClaimVerdict {
  readonly claims: Claims;
  /** `copyFound`: this board is the first. `refused`: it is the copy. `overwritten`: the Node does not show this board's claim. */
  readonly finding: "none" | "overwritten" | "copyFound" | "refused";
}

/** `shown` must come from a slice that a voter has confirmed. */
export function judgeClaims(claims: Claims, shown: ShownClaim, bootId: string): ClaimVerdict {
  const [holder = "", ...refused] = shown.text.split(" ");
  const { own } = claims;
  if (own === undefined) {
    const isOwn = holder.endsWith(`/${bootId}`);
    const first = isOwn
      ? { own: holder, refused }
      : { own: `${Number(shown.resourceVersion) || 0}/${bootId}`, refused: [] };
    return { claims: { ...first, earlier: holder }, finding: "none" };
  }
  if (holder === own) return { claims, finding: "none" };
  if (refused.includes(own) && isBefore(holder, own)) return { claims, finding: "refused" };
  if (holder === claims.earlier || holder.endsWith(`/${bootId}`) || !isBefore(own, holder))
    return { claims, finding: "overwritten" };
  const others = claims.refused.filter((claim) => claim !== holder);
  return { claims: { ...claims, refused: [holder, ...others].slice(0, refusedMax) }, finding: "copyFound" };
}

export function claimText({ own, refused }: Claims): string {
  return [own, ...refused].join(" ");
}

/** For messages: where the other machine is, by the Node's endpoint. The copy of a voter announces the voter's `ownAddress`. */
export function addressIn(endpoint: string | undefined, ownAddress?: string): string {
  const address = endpoint?.split(":")[0];
  return address === undefined || address === ownAddress ? "an unknown address" : address;
}

/** False if one of them is no claim. Of two boards that started at the same revision, the boot id decides. */
function isBefore(one: string, other: string): boolean {
  const difference = Number.parseInt(one, 10) - Number.parseInt(other, 10);
  return difference < 0 || (difference === 0 && one < other);
}
