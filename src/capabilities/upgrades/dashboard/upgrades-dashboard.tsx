import type { DashboardExtension } from "#dashboard/extension.tsx";
import { onDemand } from "#dashboard/parts/on-demand.tsx";
import { hrefOf } from "#dashboard/routes.ts";
import { summary } from "#dashboard/store.ts";

const UpgradeView = onDemand(() => import("./upgrade-view.tsx").then((code) => code.UpgradeView));
const RebootButton = onDemand(() => import("./board-reboot.tsx").then((code) => code.RebootButton));
const RebootProgress = onDemand(() => import("./board-reboot.tsx").then((code) => code.RebootProgress));
const GroupRebootProgress = onDemand(() => import("./board-reboot.tsx").then((code) => code.GroupRebootProgress));
const GroupActions = onDemand(() => import("./group-actions.tsx").then((code) => code.GroupActions));

const needs = { verb: "list", group: "bramble.io", resource: "upgrades" };

export const upgradesDashboard: DashboardExtension = {
  pages: [
    {
      name: "upgrade",
      words: "Bramble upgrade",
      section: "Settings",
      purpose: "A newer version of Bramble itself, or of the boards' system.",
      guide: "upgrading",
      View: UpgradeView,
      kind: "Upgrade",
      needs,
    },
  ],
  sections: {
    fleetActions: UpgradeLink,
    boardActions: RebootButton,
    boardNotices: RebootProgress,
    boardGroupActions: GroupActions,
    boardsNotices: BoardsNotices,
  },
};

function BoardsNotices() {
  return (
    <>
      <GroupRebootProgress />
      <UpgradeLink />
    </>
  );
}

/** Leads to an upgrade that is not finished. */
function UpgradeLink() {
  const { done, total } = summary.value?.upgrade ?? {};
  if (done === total) return null;
  return (
    <a class="button upgrade-link" href={hrefOf({ view: "added", name: "upgrade" })}>
      Bramble upgrade: {done} of {total}
    </a>
  );
}
