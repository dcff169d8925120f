/** The labels and annotations that users set themselves, by subject. `docs/annotations.md` lists them before all others. */

export interface Subject {
  readonly heading: string;
  /** Markdown that links to the pages with examples. */
  readonly guides: string;
  /** Separated by spaces. Names in the domain `bramble.io` itself are written without it. */
  readonly names: string;
}

export const subjects: readonly Subject[] = [
  {
    heading: "Rollouts and values",
    guides: "[safe rollouts](guides/safe-rollouts.md) and [values for each board](guides/values-for-each-board.md)",
    names: `auto-rollback rollout-policy rollout-paused pinned-boards restart-on-change variant-of nodes
      may-stop-command may-stop-http may-stop-container may-stop-limit`,
  },
  {
    heading: "Images",
    guides: "[image updates](guides/image-updates.md) and [behind a thin uplink](guides/thin-uplinks.md)",
    names: "updates update-after update-tags any-architecture share-images image-download-rate image-sharing-rate",
  },
  { heading: "Compose", guides: "[the keys of Compose files](compose-keys.md#labels)", names: "network size" },
  { heading: "Git", guides: "[deploy from git](guides/deploy-from-git.md)", names: "prune accept sync" },
  {
    heading: "Claims and their copies",
    guides: "[volumes](volumes.md#copies-on-other-boards) for the defaults and limits",
    names: `copies copy-interval copy-boards copy-empty promote-after trash-time volume-disks per-board-claims own-board
      before-copy after-copy copy-hook-container copy-hook-timeout`,
  },
  {
    heading: "Boards and sites",
    guides:
      "[offline sites](guides/offline-sites.md), [standbys](guides/standbys.md) and [devices](guides/use-devices.md)",
    names: "site site-alert-after standby voter-roles devices.bramble.io/NAME",
  },
  {
    heading: "Services and web sites",
    guides: "[reach an application](guides/reach-an-application.md) and [serve web sites](guides/serve-web-sites.md)",
    names: `load-balancer-ip share-address shared-with also-serves boards ipv6 trusted-proxies
      ingress.bramble.io/serve-without`,
  },
];

export function listNames({ names }: Subject): readonly string[] {
  return names.split(/\s+/).map((name) => (name.includes("/") ? name : `bramble.io/${name}`));
}
