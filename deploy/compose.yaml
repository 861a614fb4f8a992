# Three containers on one machine, each with a replica and a front end. In this folder:
#
#   docker build -f Dockerfile -t hearsay ..
#   mkdir -m 755 keys
#   docker run --rm -u "$(id -u)" -v "$PWD/keys:/keys" hearsay key make /keys/cluster.key && chmod 644 keys/cluster.key
#   docker compose --project-name hearsay up --detach
#   docker compose --project-name hearsay exec replica-1 hearsay token make --user 42
#
# Clients connect to ws://127.0.0.1:7100, :7101 or :7102 with that token. To make a backup:
#
#   umask 077
#   docker compose --project-name hearsay exec -T replica-1 \
#     sh -c 'HEARSAY_TOKEN=$(hearsay token make --user backup --role admin) hearsay backup -' > "kv-$(date +%F-%H%M%S).hearsay"
#
# A further cluster needs another project name and other ports. This one has 7110 to 7112, and accepts the same tokens:
#
#   HEARSAY_PORTS=711 docker compose --project-name south up --detach

# A mount of the whole folder shows a file that was replaced by a rename. A mount of one file would keep the old one.
x-keys: &keys
  type: bind
  source: ./keys
  target: /etc/hearsay
  read_only: true
  bind: { create_host_path: false }

x-replica: &replica
  image: hearsay
  # With --replace, a container that lost its volume copies the state from a peer.
  # --join names every container, because the DNS omits those that are stopped.
  # For a service with jobs, add --jobs FILE here, and their secrets to `environment`.
  entrypoint: >-
    hearsay serve --service kv --data /data --quota 400MiB --replace --stay-retired
    --listen 0.0.0.0:7200 --client-listen 0.0.0.0:7100 --join replica-1:7200,replica-2:7200,replica-3:7200
  restart: unless-stopped
  # Leaves time to finish requests and save a last snapshot.
  stop_grace_period: 60s
  # Allow 300 MiB plus four times the quota, and 1100 MiB more for a long log, a join and a backup.
  # Each of the two readers of long queries needs up to 912 MiB plus the quota.
  mem_limit: 6g
  read_only: true
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']
  environment:
    HEARSAY_CLUSTER_KEY: /etc/hearsay/cluster.key
    # A large backup needs a temporary file, and only the volume is writable.
    TMPDIR: /data
  healthcheck:
    test: [CMD, node, -e, "fetch('http://127.0.0.1:7200/readyz').then((r) => process.exit(r.ok ? 0 : 1))"]
    interval: 10s

services:
  replica-1:
    <<: *replica
    # This replica founds the cluster, once both others report that they have none.
    command: --name rm-1 --advertise replica-1:7200 --client-advertise 127.0.0.1:${HEARSAY_PORTS:-710}0 --init
    ports: ['127.0.0.1:${HEARSAY_PORTS:-710}0:7100']
    volumes: [*keys, 'replica-1:/data']
  replica-2:
    <<: *replica
    command: --name rm-2 --advertise replica-2:7200 --client-advertise 127.0.0.1:${HEARSAY_PORTS:-710}1
    ports: ['127.0.0.1:${HEARSAY_PORTS:-710}1:7100']
    volumes: [*keys, 'replica-2:/data']
  replica-3:
    <<: *replica
    command: --name rm-3 --advertise replica-3:7200 --client-advertise 127.0.0.1:${HEARSAY_PORTS:-710}2
    ports: ['127.0.0.1:${HEARSAY_PORTS:-710}2:7100']
    volumes: [*keys, 'replica-3:/data']

volumes:
  replica-1:
  replica-2:
  replica-3:
