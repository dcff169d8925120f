/** `bramble upgrade trust`: sets the keys whose releases the fleet, or this board alone, may install. */

import { isNodeReady, type Node, nodeResource } from "#api/kinds/node.ts";
import type { AdministratorFiles, CliActions, CliContext } from "#cli/cli-actions.ts";
import { UsageError } from "#lib/errors.ts";
import { poll } from "#lib/poll.ts";
import { upgradeReportOf } from "../contract/board-report.ts";
import { areSameKeys, keysMax } from "../contract/key-list.ts";
import { upgradeName } from "../contract/orders.ts";
import { nextKeyList, releaseTrustResource, trustedKeysOf, withKeyChange } from "../contract/release-trust.ts";
import { FleetSession } from "./fleet-session.ts";
import type { UpgradeActions } from "./upgrade-actions.ts";

export interface TrustFlags extends AdministratorFiles {
  readonly signWith?: string;
  readonly local?: boolean;
}

const waitMsMax = 30_000;
const askEveryMs = 250;

/** Replaces the trusted keys by those in `paths`. Without paths, adds the key of this machine's user to them. */
export async function trustKeys(
  paths: readonly string[],
  flags: TrustFlags,
  actions: CliActions & UpgradeActions,
  io: CliContext,
): Promise<void> {
  if (paths.length > keysMax) throw new UsageError(`a fleet trusts at most ${keysMax} keys: give fewer`);
  const given = new Map<string, string>();
  for (const { text, id } of await Promise.all(paths.map(actions.readPublicKey))) given.set(text, id);
  const ids = [...given.values()].join(", ");
  if (flags.local) {
    if (given.size === 0) throw new UsageError("--local needs the file of a public key: name it");
    await actions.keepKeys(flags.dataDir, [...given.keys()]);
    return io.out(`This board now installs releases that are signed by ${ids}, and no others.\n`);
  }
  const session = await FleetSession.open(actions, flags, io);
  const before = await session.find(releaseTrustResource, upgradeName);
  const trusted = before === undefined ? [] : trustedKeysOf(before);
  const own = given.size === 0 ? await actions.ensureOwnerKey() : undefined;
  if (own !== undefined && before === undefined) await requireNoUnlistedKeys(session, own.text);
  const keys = own === undefined ? [...given.keys()] : [...new Set([...trusted, own.text])];
  if (keys.length > keysMax)
    throw new UsageError(`the fleet trusts ${keysMax} keys already, which is the limit: name those that it is to keep`);
  if (!areSameKeys(trusted, keys)) {
    const list = nextKeyList(before, keys, io.nowMs());
    const trust = withKeyChange(before, { list, signature: await signKeyChange(list, trusted, flags, actions) });
    await (before === undefined
      ? session.client.create(releaseTrustResource, trust)
      : session.client.update(releaseTrustResource, trust));
  }
  const named = own === undefined ? ids : `your key ${own.secretPath}. Keep a copy of it in a safe place`;
  io.out(`The fleet trusts ${named}.\n`);
  await waitForBoardsToStoreKeys(session, keys);
}

/** A first list with only the owner's key would drop such keys. They are not taken over, because a board could report any. */
async function requireNoUnlistedKeys({ client }: FleetSession, ownKey: string): Promise<void> {
  const { items } = await client.list(nodeResource);
  const holder = items.find((node) => upgradeReportOf(node).keys?.some((key) => key !== ownKey));
  if (holder === undefined) return;
  throw new UsageError(
    `${holder.metadata.name} trusts a key that the fleet does not list: name every key to keep, as in \`bramble upgrade trust OLD.pub ~/.kube/bramble.pub --sign-with OLD.key\`. If that key is lost, see the guide on upgrading`,
  );
}

async function signKeyChange(
  list: string,
  trusted: readonly string[],
  { signWith }: TrustFlags,
  actions: CliActions & UpgradeActions,
) {
  const signed = signWith === undefined ? undefined : await actions.signKeyList(list, signWith);
  if (trusted.length === 0 || (signed !== undefined && trusted.includes(signed.signer))) return signed?.signature;
  const why = signed === undefined ? "the fleet has keys already" : `the fleet does not trust ${signWith}`;
  throw new UsageError(
    `${why}, and boards accept only a change that is signed with one of the trusted keys: give that secret key with --sign-with. If all are lost, see the guide on upgrading`,
  );
}

async function waitForBoardsToStoreKeys({ client, io }: FleetSession, keys: readonly string[]): Promise<void> {
  const names = (nodes: readonly Node[]) => nodes.map(({ metadata }) => metadata.name).join(", ");
  await poll(io, { everyMs: askEveryMs, timeoutMs: waitMsMax }, async (isLate) => {
    const { items } = await client.list(nodeResource);
    const lacking = items.filter((node) => !areSameKeys(upgradeReportOf(node).keys ?? [], keys));
    const awaited = lacking.filter(isNodeReady);
    if (awaited.length > 0 && !isLate()) return false;
    io.out(`${items.length - lacking.length} of ${items.length} boards have stored that change of keys.\n`);
    for (const node of lacking.filter((each) => !awaited.includes(each)))
      io.err(`${node.metadata.name}: it follows when it is back\n`);
    if (awaited.length === 0) return true;
    throw new UsageError(
      `${names(awaited)} did not accept the keys: a board that already trusts other keys needs a change signed by one of them, or \`bramble upgrade trust --local\` on the board`,
    );
  });
}
