# A name server and three replicas on one machine: "docker compose up -d", or "podman compose up -d". Before the first start, beside this file:
#   head -c 32 /dev/urandom | od -An -tx1 | tr -d ' \n' >cluster.secret
#
# All use the network of this machine, so that each address means the same inside and outside; Docker Desktop has a setting for that, "host
# networking". The data is in volumes.
#
# Argosy and RocketMQ clients connect to 127.0.0.1:8081, and Kafka clients with bootstrap.servers=127.0.0.1:10911,127.0.0.1:10921,127.0.0.1:10931.
#
# Only clients on this machine get in. Others need ARGOSY_HOST=NAME, the name of this one, and ARGOSY_LISTEN=0.0.0.0. Then whoever reaches the
# ports may do everything, until access control is on: docs/operate/authentication.md.
name: argosy

x-broker: &broker
  image: argosy
  command: broker
  network_mode: host
  depends_on: [namesrv]
  secrets: [cluster.secret]
  restart: unless-stopped

x-settings: &settings
  ARGOSY_SECRET_FILE: /run/secrets/cluster.secret
  ARGOSY_DATA_DIR: /var/lib/argosy/data
  ARGOSY_DATA_FOLDER: /var/lib/argosy/data    # for a rollback: older images ignore ARGOSY_DATA_DIR
  ARGOSY_NAMESRV: 127.0.0.1:8082
  ARGOSY_CLIENT_HOST: ${ARGOSY_LISTEN:-127.0.0.1}
  # ARGOSY_CLIENT_OPEN_TO: this-machine    # with 0.0.0.0: clients on other machines need a user
  ARGOSY_PEER_TLS: required
  ARGOSY_RAFT_REPLICAS_PER_DISK: 3    # the three volumes divide the free space of one disk
  ARGOSY_REPLICAS: "\
    1.client=${ARGOSY_HOST:-127.0.0.1}:10911,1.peer=127.0.0.1:10912,1.admin=127.0.0.1:10913,\
    2.client=${ARGOSY_HOST:-127.0.0.1}:10921,2.peer=127.0.0.1:10922,2.admin=127.0.0.1:10923,\
    3.client=${ARGOSY_HOST:-127.0.0.1}:10931,3.peer=127.0.0.1:10932,3.admin=127.0.0.1:10933"

services:
  namesrv:
    image: argosy
    command: namesrv
    network_mode: host
    environment:
      ARGOSY_SECRET_FILE: /run/secrets/cluster.secret
      ARGOSY_CLIENT_HOST: ${ARGOSY_LISTEN:-127.0.0.1}
      ARGOSY_PEER_TLS: required
    secrets: [cluster.secret]
    restart: unless-stopped

  broker-1:
    <<: *broker
    environment:
      <<: *settings
      ARGOSY_REPLICA: 1
    volumes: [data-1:/var/lib/argosy]

  broker-2:
    <<: *broker
    environment:
      <<: *settings
      ARGOSY_REPLICA: 2
      ARGOSY_CLIENT_PORT: 10921
      ARGOSY_PEER_PORT: 10922
      ARGOSY_ADMIN_PORT: 10923
      ARGOSY_OPS_PORT: 10924
    volumes: [data-2:/var/lib/argosy]

  broker-3:
    <<: *broker
    environment:
      <<: *settings
      ARGOSY_REPLICA: 3
      ARGOSY_CLIENT_PORT: 10931
      ARGOSY_PEER_PORT: 10932
      ARGOSY_ADMIN_PORT: 10933
      ARGOSY_OPS_PORT: 10934
    volumes: [data-3:/var/lib/argosy]

  # Creates the group once; later it finds that it exists.
  bootstrap:
    image: argosy
    command: raft bootstrap --admin 127.0.0.1:10913
    network_mode: host
    depends_on: [broker-1, broker-2, broker-3]
    environment:
      ARGOSY_SECRET_FILE: /run/secrets/cluster.secret
    secrets: [cluster.secret]
    restart: on-failure

volumes:
  data-1:
  data-2:
  data-3:

secrets:
  cluster.secret:
    file: ./cluster.secret
