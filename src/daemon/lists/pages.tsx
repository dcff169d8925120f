/** The extensions of the dashboard. Their pages and sections appear in this order. */

import { applicationsDashboard } from "#capabilities/applications/dashboard/applications-dashboard.tsx";
import { backupsDashboard } from "#capabilities/backups/dashboard/backups-dashboard.ts";
import { boardJobsDashboard } from "#capabilities/board-jobs/dashboard/board-jobs-dashboard.tsx";
import { boardSettingsDashboard } from "#capabilities/board-settings/dashboard/board-settings-dashboard.tsx";
import { bridgesDashboard } from "#capabilities/bridges/dashboard/bridges-dashboard.tsx";
import { composeDashboard } from "#capabilities/compose/dashboard/compose-dashboard.ts";
import { demoDashboard } from "#capabilities/demo/dashboard/demo-dashboard.tsx";
import { deployDashboard } from "#capabilities/deploy/dashboard/deploy-dashboard.ts";
import { devicesDashboard } from "#capabilities/devices/dashboard/devices-dashboard.ts";
import { chartsDashboard } from "#capabilities/history/dashboard/charts/charts-dashboard.tsx";
import { timelineDashboard } from "#capabilities/history/dashboard/timeline/timeline-dashboard.ts";
import { imagesDashboard } from "#capabilities/images/dashboard/images-dashboard.ts";
import { installDashboard } from "#capabilities/install/dashboard/install-dashboard.tsx";
import { monitoringDashboard } from "#capabilities/monitoring/dashboard/monitoring-dashboard.ts";
import { rolloutsDashboard } from "#capabilities/rollouts/dashboard/rollouts-dashboard.ts";
import { sitesDashboard } from "#capabilities/sites/dashboard/sites-dashboard.tsx";
import { sourcesDashboard } from "#capabilities/sources/dashboard/sources-dashboard.ts";
import { updatesDashboard } from "#capabilities/updates/dashboard/updates-dashboard.tsx";
import { upgradesDashboard } from "#capabilities/upgrades/dashboard/upgrades-dashboard.tsx";
import { volumesDashboard } from "#capabilities/volumes/dashboard/volumes-dashboard.ts";
import type { DashboardExtension } from "#dashboard/extension.tsx";
import { accessDashboard } from "#dashboard/views/access/access-dashboard.ts";

export const dashboardExtensions: readonly DashboardExtension[] = [
  applicationsDashboard,
  installDashboard,
  chartsDashboard,
  sitesDashboard,
  volumesDashboard,
  backupsDashboard,
  bridgesDashboard,
  composeDashboard,
  deployDashboard,
  devicesDashboard,
  rolloutsDashboard,
  boardJobsDashboard,
  boardSettingsDashboard,
  imagesDashboard,
  updatesDashboard,
  sourcesDashboard,
  monitoringDashboard,
  accessDashboard,
  upgradesDashboard,
  timelineDashboard,
  demoDashboard,
];
