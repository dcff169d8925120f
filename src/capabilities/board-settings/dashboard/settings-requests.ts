/** The addresses of BoardSettings, and the requests that read them. Requests throw `ApiError`. */
import { apiPath } from "#api/api-path.ts";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import type { Route } from "#dashboard/routes.ts";
import type { BoardSettings } from "../contract/board-settings.ts";

export const resource = "boardsettings";
export const listRoute = { view: "added", name: "board-settings" } as const;

export function settingsRoute(name: string, ...rest: readonly string[]): Route {
  return { ...listRoute, path: ["-", name, ...rest] };
}

export function settingsAction(verb: string) {
  return { verb, group: "bramble.io", resource };
}

export function fetchAllSettings(api: KubeApi): Promise<readonly BoardSettings[]> {
  return api.listItems<BoardSettings>(apiPath({ resource }));
}

export async function fetchSettings(api: KubeApi, name: string): Promise<BoardSettings> {
  return (await api.send({ method: "GET", path: apiPath({ resource, name }) })) as BoardSettings;
}
