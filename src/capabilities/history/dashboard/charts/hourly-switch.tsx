/** The switch that saves the charts each hour. Users who may not change it only see its state. */
import { useEffect, useState } from "preact/hooks";
import { ApiError } from "#api/api-error.ts";
import { apiPath } from "#api/api-path.ts";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import { errorMessage, notAllowed, showNotice, useIsAllowed } from "#dashboard/parts/actions.tsx";
import { session } from "#dashboard/store.ts";
import { historySettingsMap, savesHourlyKey } from "../../contract/chart-settings.ts";

const configMaps = { resource: "configmaps", namespace: historySettingsMap.namespace };

export function HourlySwitch({ isOn }: { readonly isOn: boolean }) {
  const isAllowed = useIsAllowed({ verb: "patch", group: "", ...configMaps, ...historySettingsMap });
  const [isChecked, setChecked] = useState(isOn);
  useEffect(() => setChecked(isOn), [isOn]);
  const change = (wanted: boolean) => {
    const api = session.value?.api;
    if (api === undefined) return;
    setChecked(wanted);
    storeSwitch(api, wanted).catch((error: unknown) => {
      setChecked(!wanted);
      showNotice("bad", errorMessage(error));
    });
  };
  return (
    <div class="chart-switch">
      <label class="check" title={isAllowed === false ? notAllowed : undefined}>
        <input
          type="checkbox"
          checked={isChecked}
          disabled={isAllowed !== true}
          aria-describedby="hourly-cost"
          onChange={({ currentTarget }) => change(currentTarget.checked)}
        />
        Save all charts each hour
      </label>
      <p id="hourly-cost" class="quiet">
        Without this, charts are saved only when a problem begins or Bramble stops, so a power cut can leave a gap. With
        it, each voter writes up to 2 MB a day in a fleet of ten boards.
      </p>
    </div>
  );
}

async function storeSwitch(api: KubeApi, isOn: boolean): Promise<void> {
  const data = { [savesHourlyKey]: String(isOn) };
  try {
    await api.mergePatch(apiPath({ ...configMaps, ...historySettingsMap }), { data });
  } catch (error) {
    if (!(error instanceof ApiError && error.code === 404)) throw error;
    const body = { apiVersion: "v1", kind: "ConfigMap", metadata: historySettingsMap, data };
    await api.send({ method: "POST", path: apiPath(configMaps), body });
  }
}
