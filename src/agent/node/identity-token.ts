/**
 * Detects two machines with one identity, as after an SD card was cloned. Each boot of a board writes an identity token
 * on its Node. A finished boot writes nothing more, so a board that moved or rebooted sees only its own token. A
 * running board that finds a later token has a clone, and refuses that token. Pure.
 */

const refusedMax = 8;

export interface IdentityTokens {
  /** `<revision>/<boot id>`, with the Node's revision when this boot first saw it. Undefined until then. */
  readonly own: string | undefined;
  readonly refused: readonly string[];
  /** The token on the Node when this process first saw it. After a snapshot restore, its revision may be later. */
  readonly earlier: string | undefined;
}

export const noTokens: IdentityTokens = { own: undefined, refused: [], earlier: undefined };

export interface ShownTokens {
  /** The Node's identity token annotation; empty if there is none. */
  readonly text: string;
  readonly resourceVersion: string;
}

export interface TokenVerdict {
  readonly tokens: IdentityTokens;
  /** `copyFound`: this board is the original. `refused`: it is the clone. `overwritten`: the Node lacks its token. */
  readonly finding: "none" | "overwritten" | "copyFound" | "refused";
}

/** Compares the tokens on the Node (`shown`) with this board's own. `shown` must come from a confirmed slice. */
export function judgeIdentityTokens(tokens: IdentityTokens, shown: ShownTokens, bootId: string): TokenVerdict {
  const [holder = "", ...refused] = shown.text.split(" ");
  const { own } = tokens;
  if (own === undefined) {
    const isOwn = holder.endsWith(`/${bootId}`);
    const first = isOwn
      ? { own: holder, refused }
      : { own: `${Number(shown.resourceVersion) || 0}/${bootId}`, refused: [] };
    return { tokens: { ...first, earlier: holder }, finding: "none" };
  }
  if (holder === own) return { tokens, finding: "none" };
  if (refused.includes(own) && isOlderToken(holder, own)) return { tokens, finding: "refused" };
  if (holder === tokens.earlier || holder.endsWith(`/${bootId}`) || !isOlderToken(own, holder))
    return { tokens, finding: "overwritten" };
  const others = tokens.refused.filter((token) => token !== holder);
  return { tokens: { ...tokens, refused: [holder, ...others].slice(0, refusedMax) }, finding: "copyFound" };
}

export function formatTokens({ own, refused }: IdentityTokens): string {
  return [own, ...refused].join(" ");
}

/** Returns the other machine's IP address for messages. "Unknown" if it is `ownAddress`, which a voter's clone reuses. */
export function describeOtherAddress(endpoint: string | undefined, ownAddress?: string): string {
  const address = endpoint?.split(":")[0];
  return address === undefined || address === ownAddress ? "an unknown address" : address;
}

/** Whether token `one` is older; false if either is invalid. At equal revisions, the boot id decides. */
function isOlderToken(one: string, other: string): boolean {
  const difference = Number.parseInt(one, 10) - Number.parseInt(other, 10);
  return difference < 0 || (difference === 0 && one < other);
}
