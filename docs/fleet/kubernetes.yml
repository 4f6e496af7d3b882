# A sweep in 16 pods. Checked against the schema of Kubernetes 1.33; not run on a cluster.
# It needs an image with `partitura` and `sh`, and the ReadWriteMany claim `partitura`.
#
#   IMAGE=... COMMIT=$(git rev-parse HEAD) envsubst '$IMAGE $COMMIT' < kubernetes.yml | kubectl apply -f -
#
# When the first job has ended, start the second one:
#
#   kubectl patch job "partitura-merge-$(git rev-parse HEAD)" --patch '{"spec": {"suspend": false}}'
apiVersion: batch/v1
kind: Job
metadata: { name: partitura-sweep-$COMMIT }
spec:
  completionMode: Indexed
  completions: 16
  parallelism: 16
  # A pod that runs out of memory starts again and resumes with its finished blocks.
  backoffLimitPerIndex: 2
  podFailurePolicy:
    rules:
      - { action: FailJob, onExitCodes: { operator: In, values: [2] } }
      - { action: Ignore, onPodConditions: [{ type: DisruptionTarget, status: "True" }] }
  template:
    spec:
      restartPolicy: Never
      volumes: [{ name: results, persistentVolumeClaim: { claimName: partitura } }]
      containers:
        - name: sweep
          image: $IMAGE
          env: [{ name: PARTITURA_COMMIT, value: "$COMMIT" }]
          resources: { limits: { cpu: "2", memory: 1Gi } }
          volumeMounts: [{ name: results, mountPath: /results, subPath: "$COMMIT" }]
          workingDir: /results
          command: [sh, -c]
          # A shard that has written its summary is complete, whatever its result.
          args:
            - |
              shard=$((JOB_COMPLETION_INDEX + 1))
              rm -f shard-$shard/summary-*.json
              partitura sweep raft-chaos --seeds 0..1000000 --budget 1h --timeout 60s \
                --shard $shard/16 --out shard-$shard
              code=$?
              test -f shard-$shard/summary-$shard-of-16.json || exit $code
---
apiVersion: batch/v1
kind: Job
metadata: { name: partitura-merge-$COMMIT }
spec:
  suspend: true
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      volumes: [{ name: results, persistentVolumeClaim: { claimName: partitura } }]
      containers:
        - name: merge
          image: $IMAGE
          volumeMounts: [{ name: results, mountPath: /results, subPath: "$COMMIT" }]
          workingDir: /results
          command: [sh, -c]
          args: ["partitura merge . --allow-missing --out ."]
