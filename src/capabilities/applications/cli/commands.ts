/** Lets the commands for objects take applications. Each loads its code when it is called. */

import type { ApplicationRecoveries } from "#capabilities/volumes/contract/volume-additions.ts";
import type { CommandSet } from "#cli/command-set.ts";
import type { ApplicationCommands } from "#cli/objects/application-words.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import type { ReadAgeKeys } from "./unlock-inputs.ts";

export function applicationVerbs(readAgeKeys: ReadAgeKeys): ApplicationCommands {
  return {
    delete: async (...given) => (await import("./delete-applications.ts")).deleteApplications(...given),
    edit: async (...given) => (await import("./edit-application.ts")).editApplication(...given, readAgeKeys),
    restart: async (...given) => (await import("./steer-applications.ts")).restartApplications(...given),
    setStopped: async (...given) => (await import("./steer-applications.ts")).setApplicationsStopped(...given),
    undo: async (...given) => (await import("./steer-applications.ts")).undoApplications(...given, readAgeKeys),
    backUp: async (...given) => (await import("./steer-applications.ts")).backUpApplications(...given),
    listData: async (...given) => (await import("./steer-applications.ts")).listApplicationData(...given),
    listWorkloads: async (...given) => (await import("./steer-applications.ts")).listRolledOutWorkloads(...given),
  };
}

export function applicationCommands(applications: ApplicationCommands): CommandSet {
  return { extend: () => ({ applications }) };
}

export const applicationRecoveries: ApplicationRecoveries<ObjectSession> = {
  restoreApplication: async (...given) => (await import("./restore-application.ts")).restoreApplication(...given),
  recoverBoard: async (...given) => (await import("./recover-board.ts")).recoverBoard(...given),
};
