# What the Swift Package Index builds and documents.
version: 1
builder:
  configs:
    - platform: linux
      swift_version: '6.3'
      documentation_targets:
        [BINToolkit, OpenSIPSBIN, BINMirror,
          BINWire, BINMessages, BINCluster, BINGossip, BINReplica, BINRelay, BINFailover, BINCapture, BINAnalysis, BINTransport, BINNode,
          BINManagement, BINWeb, BINStore]
