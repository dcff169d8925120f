import { RulesRefused } from "../../network/kernel-support/ports.ts";
import { describeRefusal, type Refusal, tryRules } from "../../network/kernel-support/try-rules.ts";
import { type RuleTable, tableName } from "../../network/ports.ts";
import type { RunCommand } from "../host/run-command.ts";
import { createCheckRules } from "./check-rules.ts";
import { unlessAbsent } from "./unless-absent.ts";

const table = `ip ${tableName}`;

/** The table `ip bramble` through `nft -f`, which takes a whole rule set or none of it. */
export function createRuleTable(run: RunCommand): RuleTable {
  let applied: { readonly ruleset: string; readonly listed: string | undefined } | undefined;
  let refusal: Refusal | undefined;

  // A table that cannot be listed is treated as missing, and written again.
  const list = () => run(["nft", "--stateless", "list", "table", "ip", tableName]).catch(() => undefined);

  return {
    async ensure(ruleset) {
      // The kernel prints rules in words of its own, so its print of what was applied last is what is compared.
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
      await unlessAbsent(run, table, ["nft", "delete", "table", "ip", tableName]);
    },
  };
}
