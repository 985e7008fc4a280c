# Gantry for development: `docker compose up`. With `--profile monitoring`, also Prometheus and Grafana.
# Nothing here needs a login, so the ports are published on loopback only.
services:
  gantry:
    image: gantry/gantry:dev
    build: {context: ., target: gantry}
    ports:
      - 127.0.0.1:9876:9876    # NameServer
      - 127.0.0.1:10911:10911  # broker
      - 127.0.0.1:8081:8081    # gRPC
      - 127.0.0.1:5580:5580    # console
    volumes:
      - store:/home/rocketmq/store
    healthcheck:
      test: [CMD, curl, -sf, "http://127.0.0.1:5557/readyz"]
      interval: 2s
      retries: 30

  prometheus:
    profiles: [monitoring]
    image: prom/prometheus:v3.17.1
    ports:
      - 127.0.0.1:9090:9090
    volumes:
      - ./examples/monitoring/prometheus.yaml:/etc/prometheus/prometheus.yml:ro

  grafana:
    profiles: [monitoring]
    image: grafana/grafana:13.2.3
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /dashboards/gantry.json
    ports:
      - 127.0.0.1:3000:3000
    volumes:
      - ./examples/monitoring/datasource.yaml:/etc/grafana/provisioning/datasources/gantry.yaml:ro
      - ./examples/monitoring/dashboards.yaml:/etc/grafana/provisioning/dashboards/gantry.yaml:ro
      - ./charts/gantry/dashboards/gantry.json:/dashboards/gantry.json:ro
      - ./charts/gantry/dashboards/group.json:/dashboards/group.json:ro
      - ./charts/gantry/dashboards/volumes.json:/dashboards/volumes.json:ro

volumes:
  store:
