/** The container engines that a board can use, with their names on the system. */

export const engineNames = ["docker", "podman"] as const;
export type EngineName = (typeof engineNames)[number];

interface Engine {
  readonly title: string;
  readonly program: "dockerd" | "podman";
  readonly debianPackage: string;
  /** The systemd service that answers at `socket`. */
  readonly service: string;
  readonly socket: string;
}

export const engines: Readonly<Record<EngineName, Engine>> = {
  docker: {
    title: "Docker",
    program: "dockerd",
    debianPackage: "docker.io",
    service: "docker",
    socket: "/var/run/docker.sock",
  },
  podman: {
    title: "Podman",
    program: "podman",
    debianPackage: "podman",
    service: "bramble-podman",
    socket: "/run/bramble-podman/podman.sock",
  },
};

/** A board that has this file uses Podman. `bramble engine podman` writes it. */
export const podmanSettingsPath = "/etc/bramble/podman.conf";
