/** In this order: later ones find what earlier ones left. */
export const applicationSessions = [
  "deployments",
  "replicas",
  "services",
  "names",
  "endpoints",
  "service-traffic",
  "lost-board",
  "stateful-sets",
];
