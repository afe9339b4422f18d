apiVersion: v2
name: argosy
description: A Raft-replicated message broker for Apache Kafka and Apache RocketMQ clients (preview)
type: application
# A release replaces both versions with the version of Argosy.
version: 0.1.0-SNAPSHOT
appVersion: 0.1.0-SNAPSHOT
kubeVersion: ">=1.27.0-0"
keywords: [messaging, rocketmq, raft]
