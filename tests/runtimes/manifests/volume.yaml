# The folder belongs to root, so a broker can write to it only through the chart's fsGroup.
apiVersion: v1
kind: PersistentVolume
metadata: {name: volume-INDEX}
spec:
  capacity: {storage: 16Gi}
  accessModes: [ReadWriteOnce]
  local: {path: /volumes/INDEX}
  nodeAffinity:
    required:
      nodeSelectorTerms:
        - matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [guest]}]
