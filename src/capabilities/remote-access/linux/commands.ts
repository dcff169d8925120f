import type { CommandSet } from "#cli/command-set.ts";
import type { AccessActions } from "../cli/access-actions.ts";
import { addSshCommand } from "../cli/ssh-command.ts";
import { addTunnelCommand } from "../cli/tunnel-command.ts";

export const remoteAccessCommands: CommandSet<AccessActions> = {
  actions: {
    runSsh: async (...given) => (await import("./run-ssh.ts")).runSsh(...given),
    serveStandardStreams: async (...given) => (await import("./serve-clients.ts")).serveStandardStreams(...given),
    serveTunnels: async (...given) => (await import("./serve-clients.ts")).serveTunnels(...given),
  },
  extend: (actions, io) => ({
    commands: {
      afterSnapshot(program) {
        addSshCommand(program, actions, io);
        addTunnelCommand(program, actions, io);
      },
    },
  }),
};
