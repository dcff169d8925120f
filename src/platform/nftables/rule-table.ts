import { RulesRefused } from "#network/kernel-support/ports.ts";
import { describeRefusal, type Refusal, tryRules } from "#network/kernel-support/try-rules.ts";
import { type RuleTable, tableName } from "#network/ports.ts";
import type { RunCommand } from "../host/run-command.ts";
import { createCheckRules } from "./check-rules.ts";
import { runIfTableExists } from "./unless-absent.ts";

const table = `ip ${tableName}`;

/** Manages the table `ip bramble` with `nft -f`, which applies a rule set atomically. */
export function createRuleTable(run: RunCommand): RuleTable {
  let applied: { readonly ruleset: string; readonly listed: string | undefined } | undefined;
  let refusal: Refusal | undefined;

  // A table that cannot be listed is treated as missing, and written again.
  const list = () => run(["nft", "--stateless", "list", "table", "ip", tableName]).catch(() => undefined);

  return {
    async ensure(ruleset) {
      // nft rewrites rules when it lists them, so compare with the listing taken after the last apply.
      if (applied?.ruleset === ruleset && applied.listed !== undefined && applied.listed === (await list())) return;
      try {
        await run(["nft", "-f", "-"], ruleset);
      } catch (error) {
        refusal ??= await tryRules(createCheckRules(run), ruleset);
        if (refusal === undefined) throw error;
        throw new RulesRefused(`pods get no network: ${describeRefusal(refusal)}`, { cause: error });
      }
      refusal = undefined;
      applied = { ruleset, listed: await list() };
    },

    read: list,

    async remove() {
      applied = undefined;
      await runIfTableExists(run, table, ["nft", "delete", "table", "ip", tableName]);
    },
  };
}
