# Three replicas and two front ends on one machine, to try it out, or as a pattern. In this folder:
#
#   docker build -f Dockerfile -t hearsay ..
#   docker run --rm -u "$(id -u)" -v "$PWD:/keys" hearsay key make /keys/cluster.key && chmod 644 cluster.key
#   docker compose --project-name hearsay up --detach
#   docker compose --project-name hearsay exec frontend-1 hearsay token make --user 42 --token-key /run/secrets/cluster-key
#
# Clients then go to ws://127.0.0.1:7100 and :7101, with that token.

x-part: &part
  image: hearsay
  restart: unless-stopped
  # Leaves time to finish requests and save a last snapshot.
  stop_grace_period: 60s
  read_only: true
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']
  environment:
    HEARSAY_CLUSTER_KEY: /run/secrets/cluster-key
  secrets: [cluster-key]
  # TLS: secrets for certificate, key and authority, and for each process
  # --tls-cert FILE --tls-key FILE --tls-ca FILE (docs/security.md).

x-replica: &replica
  <<: *part
  networks:
    default:
      # All replicas share this DNS name for discovery.
      aliases: [replicas]

x-frontend: &frontend
  <<: *part
  healthcheck:
    test: [CMD, node, -e, "fetch('http://127.0.0.1:7100/readyz').then((r) => process.exit(r.ok ? 0 : 1))"]
    interval: 10s

services:
  replica-1:
    <<: *replica
    # This replica founds the cluster on the first start.
    command: replica --name rm-1 --listen 0.0.0.0:7200 --advertise replica-1:7200 --service kv --data /data --discover dns://replicas:7200 --init
    volumes: ['replica-1:/data']
  replica-2:
    <<: *replica
    command: replica --name rm-2 --listen 0.0.0.0:7200 --advertise replica-2:7200 --service kv --data /data --discover dns://replicas:7200 --replace
    volumes: ['replica-2:/data']
  replica-3:
    <<: *replica
    command: replica --name rm-3 --listen 0.0.0.0:7200 --advertise replica-3:7200 --service kv --data /data --discover dns://replicas:7200 --replace
    volumes: ['replica-3:/data']
  frontend-1:
    <<: *frontend
    command: frontend --name fe-1 --listen 0.0.0.0:7100 --advertise 127.0.0.1:7100 --service kv --discover dns://replicas:7200
    ports: ['127.0.0.1:7100:7100']
  frontend-2:
    <<: *frontend
    command: frontend --name fe-2 --listen 0.0.0.0:7100 --advertise 127.0.0.1:7101 --service kv --discover dns://replicas:7200
    ports: ['127.0.0.1:7101:7100']

volumes:
  replica-1:
  replica-2:
  replica-3:

secrets:
  cluster-key:
    file: ./cluster.key
