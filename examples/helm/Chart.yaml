apiVersion: v2
name: tenure
description: A fleet of Tenure, which runs each AI agent on one node at a time
type: application
version: 0.2.0
kubeVersion: ">=1.28.0-0"
