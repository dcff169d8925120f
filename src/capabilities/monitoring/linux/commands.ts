import type { CommandSet } from "#cli/command-set.ts";
import { findCommand } from "#cli/program-commands.ts";
import { restrictToLinux } from "#platform/host/board-only.ts";
import { addAlertCommands } from "../cli/alert-commands.ts";
import { addHardwareCommand } from "../cli/hardware-command.ts";
import type { MonitoringActions } from "../cli/monitoring-actions.ts";
import { addPublishCommands } from "../cli/publish-commands.ts";
import { addReportCommand } from "../cli/report-command.ts";
import { addUplinkCommand } from "../cli/uplink-command.ts";

export const monitoringCommands: CommandSet<MonitoringActions> = {
  actions: {
    ...restrictToLinux({
      hardware: async () => (await import("#platform/host/measurements/read-hardware.ts")).readHardware(),
      journal: async () => (await import("./report-files.ts")).readJournal(),
    }),
    writeArchive: async (path, files) => (await import("./report-files.ts")).writeArchive(path, files),
  },
  extend: (actions, io) => ({
    commands: {
      afterDoctor: (program) => addReportCommand(program, actions, io),
      afterToken(program) {
        addHardwareCommand(program, actions, io);
        addUplinkCommand(program, actions, io);
      },
      afterTelemetry(program) {
        addPublishCommands(findCommand(program, ["telemetry"]), actions, io);
        addAlertCommands(program, actions, io);
      },
    },
  }),
};
