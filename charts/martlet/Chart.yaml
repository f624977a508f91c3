apiVersion: v2
name: martlet
description: A Martlet cluster, which serves the Kafka protocol
type: application
version: 0.9.0-dev
appVersion: 0.9.0-dev
kubeVersion: ">=1.28.0-0"
