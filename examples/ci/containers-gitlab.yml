# GitLab: ZooKeeper's suite, on an engine that is a service of the job. The runner must allow
# privileged services, and share /certs/client. If it mounts /var/run/docker.sock instead, remove
# "services" and the variables DOCKER_….
containers:
  image: golang:latest
  services: [docker:dind]
  variables:
    DOCKER_HOST: tcp://docker:2376
    DOCKER_TLS_CERTDIR: /certs
    DOCKER_CERT_PATH: /certs/client
    DOCKER_TLS_VERIFY: "1"
  script:
    # Set the variable FAULTLINE_URL to the git URL of faultline's repository.
    - git clone --depth 1 "$FAULTLINE_URL" /tmp/faultline
    - make -C /tmp/faultline install PREFIX=/usr/local
    - faultline doctor
    - faultline suite zookeeper --version 3.10.0 --shrink 5m --junit junit.xml
  artifacts:
    when: always
    paths: [runs/]
    reports:
      junit: junit.xml
