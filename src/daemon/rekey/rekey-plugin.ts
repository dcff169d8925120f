import type { ApiPlugin } from "#apiserver/api-plugin.ts";
import { type RekeyCheck, rekeyCheckPath, rekeyPath } from "#protocol/rekey-exchange.ts";
import type { RekeyContext } from "./check-rekey.ts";

/** The requests of `bramble rekey`. Their code is loaded when they are first made. */
export function rekeyPlugin(context: RekeyContext): ApiPlugin {
  return {
    operations: {
      async [rekeyCheckPath](): Promise<RekeyCheck> {
        const { boards } = await (await import("./check-rekey.ts")).checkRekey(context);
        return { boards };
      },
      [rekeyPath]: async () => (await import("./commit-rekey.ts")).commitRekey(context),
    },
  };
}
