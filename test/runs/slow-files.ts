/** The files that `scripts/test` leaves to `scripts/test --slow`. CI runs both. */
export const slowFiles: readonly string[] = [
  // Each starts a fleet, whole programs or a browser of its own.
  "test/lab/!(own-files|stories).lab.test.ts",
  "test/dashboard/*.browser.test.ts",
  "test/integration/{deleted-application,git-source.root,owner-returns.broker,theft-and-loss.broker}.test.ts",
  "src/daemon/{board/earlier-clock,board/relayed-paths,from-outside,moving}.root.test.ts",
  "src/capabilities/ingress/linux/{acme-authority,protected-sites}.root.test.ts",

  // They repeat a race, a kill or a power cut.
  "src/agent/volumes/sub-path.root.test.ts",
  "test/crash/*",
  "test/disk/{copied-databases,upgrade-power-cuts}.root.test.ts",

  // They play long stories of one feature. The rehearsal and the stories have the same features.
  "src/capabilities/rollouts/leader/successors/successor-checker.test.ts",
  "src/capabilities/rollouts/leader/values/{restart,stamped}/fleet.test.ts",
  "src/capabilities/volumes/board/kept/kept-data.test.ts",
  "test/simulation/copies/{copies,pod-copies,standby-copies}.test.ts",

  // They move many files or bytes, or go to a limit. Other files test the same code with less.
  "src/apiserver/{http/hostile-requests,streams/upgrades}.test.ts",
  "src/capabilities/volumes/linux/copier/{block-copier,block-copier.root,check/check-copy}.test.ts",
  "src/platform/docker/docker-streams.docker.test.ts",
  "src/platform/podman/oci-commands.docker.test.ts",
  "src/platform/host/network/refused-rules.root.test.ts",
  "src/platform/mqtt/streams.broker.test.ts",
  "test/integration/{fuzz/*,source-parser.test.ts}",

  // They start a program for each of many cases.
  "scripts/arguments.test.ts",
  "src/agent/{pod-settings,pull-secret}.docker.test.ts",
  "src/apiserver/{authorization/kubectl-auth,describe-every-kind,streams/kubectl-streams}.test.ts",
  "src/capabilities/compose/linux/{container-keys,image-volumes,lasting-containers}.docker.test.ts",
  "test/install/*.root.test.ts",
  "test/integration/{commands-like-kubectl,sops}.test.ts",

  // They bundle or pack the whole program.
  "test/architecture/{dependencies,plain-board}.test.ts",
  "test/install/npm-package.test.ts",
];
