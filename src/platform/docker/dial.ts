import type Dockerode from "dockerode";

/** A request for which dockerode has no method that fits. */
export function dial(docker: Dockerode, request: Parameters<Dockerode["modem"]["dial"]>[0]): Promise<unknown> {
  return new Promise((resolve, reject) =>
    docker.modem.dial(request, (error, answer) => (error ? reject(error) : resolve(answer))),
  );
}
