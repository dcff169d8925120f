/** An nftables table of maps and sets: changes are applied as one atomic text, listings are read as JSON. */
import { type ElementTable, TableMismatch } from "#network/element-table/ports.ts";
import { renderChange } from "#network/element-table/render-change.ts";
import { CommandError, type RunCommand } from "../host/run-command.ts";
import { parseElements } from "./parse-elements.ts";
import { runIfTableExists } from "./unless-absent.ts";

/**
 * Manages the elements of a table, such as `ip bramble-services`. `read` skips entries that it cannot parse, and calls
 * `onUnreadable` with the name of the map or set.
 */
export function createElementTable(run: RunCommand, name: string, onUnreadable?: (map: string) => void): ElementTable {
  return {
    async read() {
      const text = await runIfTableExists(run, name, ["nft", "-j", "list", "table", ...name.split(" ")]);
      return text === undefined ? undefined : parseElements(text, onUnreadable);
    },

    async apply(change) {
      try {
        await run(["nft", "-f", "-"], renderChange(name, change));
      } catch (error) {
        if (error instanceof CommandError && !error.isKilled) throw new TableMismatch(error.message, { cause: error });
        throw error;
      }
    },

    async remove() {
      await runIfTableExists(run, name, ["nft", "delete", "table", ...name.split(" ")]);
    },
  };
}
