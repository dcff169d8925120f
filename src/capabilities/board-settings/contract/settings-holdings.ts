import { type HoldingFinder, secretHolding } from "#capabilities/theft/contract/holding.ts";
import { boardSettingsResource } from "./board-settings.ts";
import { settingsReportOf } from "./order.ts";
import { listSecretNames, passwordNamespace } from "./settings.ts";

const advice = "Give the other boards a new password with `upcoming: true`, then change it in the router.";

export const settingsHoldings: HoldingFinder = {
  subject: "Wi-Fi passwords of BoardSettings",
  async find({ name: board, node, list }) {
    const objects = await list(boardSettingsResource);
    const selecting = objects.filter(({ status }) => status.boards?.some(({ names }) => names.includes(board)));
    // A board keeps its networks when an object no longer selects it, or is deleted.
    const reported = (node && settingsReportOf(node).secrets) ?? [];
    const names = new Set([...selecting.flatMap(({ spec }) => listSecretNames(spec)), ...reported]);
    return Array.from(names, (name) => secretHolding(passwordNamespace, name, "a Wi-Fi password", advice));
  },
};
