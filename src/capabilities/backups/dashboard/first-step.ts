import type { FirstStep } from "#dashboard/extension.tsx";

export const backupStep: FirstStep = {
  rank: 4,
  words: "Set up a backup",
  hint: "It saves your data from a broken SD card.",
  to: { view: "added", name: "backups", path: ["new"] },
  needs: { verb: "create", group: "bramble.io", resource: "backupschedules" },
  doneBy: "backupschedules",
};
