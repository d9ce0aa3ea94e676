apiVersion: v2
name: actorbroker
description: A Kafka-compatible broker with a console, a schema registry, Connect, SQL and a REST API
type: application
version: 1.1.0
appVersion: "1.1.0"
kubeVersion: ">=1.28.0-0"
keywords: [kafka, streaming, messaging]
