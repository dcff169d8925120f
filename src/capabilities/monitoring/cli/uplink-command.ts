/** `bramble uplink`: each board's bytes this month, by purpose. */
import type { Command } from "commander";
import { nodeResource } from "#api/kinds/node.ts";
import type { AdministratorFiles, CliActions, CliContext } from "#cli/cli-actions.ts";
import { formatOption, type OutputFormat, textTable } from "#cli/output.ts";
import { addConnectionOptions } from "#cli/shared-options.ts";
import { ApiClient } from "#client/api-client.ts";
import { successBody } from "#client/reply.ts";
import { byteText } from "#lib/byte-text.ts";
import { messageOf } from "#lib/errors.ts";
import { inParallel } from "#lib/in-parallel.ts";
import { toOneLine } from "#lib/one-line.ts";
import { type UplinkUse, uplinkUseSchema } from "#protocol/telemetry/node-telemetry.ts";

type Answer = { readonly board: string } & (UplinkUse | { readonly problem: string });

const purposes = ["images", "fleet", "telemetry", "logs", "readings", "pods", "other"] as const;
const askedAtOnce = 16;

export function addUplinkCommand(program: Command, actions: CliActions, io: CliContext): void {
  addConnectionOptions(
    program.command("uplink").description("show the bytes that boards have moved over their uplinks this month"),
  )
    .argument("[board...]", "by default all")
    .addOption(formatOption())
    .action(async (named: string[], flags: AdministratorFiles & { readonly output: OutputFormat }) => {
      const { api } = await actions.connect(flags);
      const client = new ApiClient(api);
      const nodes = await (named.length === 0
        ? client.list(nodeResource).then(({ items }) => items)
        : Promise.all(named.map((name) => client.get(nodeResource, { name }))));
      const answers: Answer[] = [];
      await inParallel(nodes, askedAtOnce, async ({ metadata: { name: board } }) => {
        try {
          const reply = await api.request({ method: "GET", path: `/api/v1/nodes/${board}/proxy/uplink` });
          answers.push({ board, ...uplinkUseSchema.parse(successBody(reply)) });
        } catch (thrown) {
          answers.push({ board, problem: messageOf(thrown) });
        }
      });
      answers.sort((one, other) => one.board.localeCompare(other.board));
      if (flags.output === "json") return io.out(`${JSON.stringify(answers, null, 2)}\n`);
      io.out(formatUplinkTable(answers));
      for (const { board, problem } of answers)
        if (problem !== undefined) io.err(`Warning: ${board}: ${toOneLine(problem)}\n`);
    });
}

function formatUplinkTable(answers: readonly Answer[]): string {
  const cells = (bytes: readonly number[]) => [...bytes, bytes.reduce((sum, each) => sum + each, 0)].map(byteText);
  const counted = answers.filter((answer) => "bytes" in answer);
  const sums = purposes.map((purpose) => counted.reduce((sum, { bytes }) => sum + (bytes[purpose] ?? 0), 0));
  const allSaved = counted.reduce((sum, { savedBytes = 0 }) => sum + savedBytes, 0);
  const savedCell = (text: string) => (allSaved > 0 ? [text] : []);
  return textTable([
    ["BOARD", "MONTH", ...purposes.map((purpose) => purpose.toUpperCase()), "ALL", ...savedCell("SAVED")],
    ...answers.map((answer) =>
      "bytes" in answer
        ? [
            answer.board,
            toOneLine(answer.month),
            ...cells(purposes.map((purpose) => answer.bytes[purpose] ?? 0)),
            ...savedCell(byteText(answer.savedBytes ?? 0)),
          ]
        : [answer.board, "unknown"],
    ),
    ...(counted.length > 1 ? [["together", "", ...cells(sums), ...savedCell(byteText(allSaved))]] : []),
  ]);
}
