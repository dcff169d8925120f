/** Up to format 6, only its message told why a board of an Upgrade waits or is skipped. */
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { ObjectStep } from "../step.ts";

interface Board {
  readonly state: string;
  readonly message?: string;
}

export const upgradeBoardReasons: ObjectStep = {
  format: 7,
  kinds: ["Upgrade"],
  migrateObject(upgrade: ApiObject & { readonly status?: { readonly boards?: readonly Board[] } }) {
    const { boards = [] } = upgrade.status ?? {};
    if (!boards.some((board) => reasonOf(board) !== undefined)) return upgrade;
    const explained = boards.map((board) => ({ ...board, ...(reasonOf(board) && { reason: reasonOf(board) }) }));
    return { ...upgrade, status: { ...upgrade.status, boards: explained } };
  },
};

function reasonOf({ state, message = "" }: Board): string | undefined {
  if (state === "Skipped" && message === "it is skipped on request") return "OnRequest";
  return state === "Waiting" && message.startsWith("busy: ") ? "Busy" : undefined;
}
