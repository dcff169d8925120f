import { expect, it } from "vitest";
import { tokenSecret } from "#api/board-token.ts";
import { withRequests } from "#protocol/board-requests.ts";
import type { BoardRequest } from "#protocol/waiting-boards.ts";
import type { TroubleView } from "#telemetry/attention/plan.ts";
import { Findings } from "#telemetry/attention/trouble.ts";
import type { ExtensionContext } from "#telemetry/extension.ts";
import { waitingTelemetry } from "./waiting-telemetry.ts";

const offlineSince = "2027-01-01T00:00:00Z";
const shed = { status: { conditions: [{ type: "Ready", status: "Unknown", lastTransitionTime: offlineSince }] } };
const terms = { expiresMs: undefined, voter: false, approval: true, description: "" };
const token = tokenSecret({ id: "aaaaaa", secret: "0123456789abcdef" }, terms);
const request = { key: "3f9c01aa52d7", serial: "", model: "", address: "", name: "pi", sinceMs: 0, updatedMs: 0 };
const replacing = { node: "shed", labels: {}, replaces: true };

it.each<[string, BoardRequest["decision"], boolean]>([
  ["without a decision", undefined, true],
  ["that is denied", "denied", false],
  ["approved under a free name", { node: "hall", labels: {}, replaces: false }, false],
  ["approved under a name that is taken by now", { node: "shed", labels: {}, replaces: false }, true],
  ["approved to replace a dead one", { ...replacing, offlineSince }, false],
  ["approved in an earlier outage", { ...replacing, offlineSince: "2026-12-01T00:00:00Z" }, true],
])("a board %s, with %j, needs attention: %s", (_, decision, isReported) => {
  const context = {
    clock: { now: () => 0 },
    follow: () => new Map([["token", withRequests(token, [{ ...request, decision }])]]),
    informers: { for: () => ({ cache: new Map([["shed", shed]]) }) },
  } as unknown as ExtensionContext;
  const found = new Findings(new Map(), 0);
  waitingTelemetry(context).findInFleet?.(found, {} as TroubleView);
  expect(found.troubles.has("waiting-boards")).toBe(isReported);
});
