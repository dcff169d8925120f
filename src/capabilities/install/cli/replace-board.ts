/** `boards add --replaces`: the new board asks with a token for approval, and the command approves exactly its key. */
import { defaultDataDir } from "#cli/shared-options.ts";
import { UsageError } from "#lib/errors.ts";
import { jsonAs } from "#lib/parse-json.ts";
import { waitingRecordFile, waitingRecordSchema } from "#protocol/join-exchange.ts";
import type { BoardLink } from "./board-link.ts";
import { type FleetControl, readMembers, withToken } from "./fleet-control.ts";
import { enterFleet } from "./install-steps.ts";

/** Refuses before anything is installed. The fleet checks again when the new board joins. */
export async function requireReplaceable(control: FleetControl | undefined, old: string): Promise<void> {
  if (control === undefined)
    throw new UsageError(
      `this machine knows no fleet in which to replace ${old}: give its kubeconfig with --kubeconfig`,
    );
  const { boards } = await readMembers(control);
  const board = boards.find(({ node }) => node === old);
  if (board === undefined) throw new UsageError(`there is no board ${old} to replace: see \`bramble get boards\``);
  if (board.isReady)
    throw new UsageError(
      `${old} is online: move its data away with \`bramble drain ${old} --ignore-daemonsets\`, switch it off, and wait until it shows as offline`,
    );
}

/** Joins the board in the place of `old`. `args` are those of `bramble join`. Resolves with the advice on the old board's data. */
export async function replaceBoard(
  link: Pick<BoardLink, "run">,
  control: FleetControl,
  old: string,
  args: readonly string[],
): Promise<string> {
  let advice = "";
  const join = async (token: string) => {
    const askOnce = async () => {
      await enterFleet(link, { args: [...args, "--no-wait"], token });
      const file = `${defaultDataDir}/${waitingRecordFile}`;
      return jsonAs(waitingRecordSchema, await link.run(`[ -e ${defaultDataDir}/identity.json ] || cat ${file}`));
    };
    const waiting = await askOnce();
    // An interrupted run was admitted already.
    if (waiting === undefined) return;
    if (!waiting.isListed) throw new UsageError(waiting.message);
    const printed = await control.approveSuccessor(waiting.id, old);
    // Its first line says that the board has yet to ask.
    advice = printed.slice(printed.indexOf("\n") + 1);
    const still = await askOnce();
    if (still !== undefined) throw new UsageError(still.message);
  };
  await withToken(control, join, { approval: true });
  return advice;
}
