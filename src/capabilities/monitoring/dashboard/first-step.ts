import type { FirstStep } from "#dashboard/extension.tsx";

export const alertStep: FirstStep = {
  rank: 3,
  words: "Set up an alert",
  hint: "Your phone tells you when something fails.",
  to: { view: "added", name: "alerts", path: ["new"] },
  needs: { verb: "create", group: "bramble.io", resource: "alertreceivers" },
  doneBy: "alertreceivers",
};
