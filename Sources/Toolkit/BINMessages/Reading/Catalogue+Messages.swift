extension Catalogue {
    /// All messages in the order in which exports list them.
    ///
    /// The array hides the types from the optimiser. Otherwise it would specialise ``MessageCandidate`` for each message, which adds
    /// a minute to the build and a megabyte to the program.
    static let messages: [(type: any Message.Type, kind: MessageKind)] = [
        (Ping.self, .ping),
        (Pong.self, .pong),
        (LinkStateUpdate.self, .linkStateUpdate),
        (FullTopologyUpdate.self, .fullTopologyUpdate),
        (UnknownID.self, .unknownID),
        (JoinRequest.self, .joinRequest),
        (JoinAccept.self, .joinAccept),
        (JoinConfirm.self, .joinConfirm),
        (TopologyDescription.self, .topologyDescription),
        (NodeDescription.self, .nodeDescription),
        (CapabilityUpdate.self, .capabilityUpdate),
        (RemoveNode.self, .removeNode),
        (GenericMessage.self, .genericMessage),
        (ManagementCommand.self, .managementCommand),
        (SyncRequest.self, .syncRequest),
        (SyncPacket.self, .syncPacket),
        (SyncEnd.self, .syncEnd),
        (SharingTagActive.self, .sharingTagActive),

        (AoRInsert.self, .aorInsert),
        (AoRDelete.self, .aorDelete),
        (ContactInsert.self, .contactInsert),
        (ContactUpdate.self, .contactUpdate),
        (ContactDelete.self, .contactDelete),
        (ContactSyncChunk.self, .contactSyncChunk),

        (DialogCreated.self, .dialogCreated),
        (DialogUpdated.self, .dialogUpdated),
        (DialogDeleted.self, .dialogDeleted),
        (DialogSharingTagActive.self, .dialogSharingTagActive),
        (DialogCSeqUpdate.self, .dialogCSeqUpdate),
        (DialogValue.self, .dialogValue),
        (ProfileCounters.self, .profileCounters),
        (DialogSyncChunk.self, .dialogSyncChunk),

        (PipeCounters.self, .pipeCounters),
        (PipeAggregateEdge.self, .pipeAggregateEdge),
        (PipeAggregateCore.self, .pipeAggregateCore),

        (LoadBalancerStatusUpdate.self, .other),
        (LoadBalancerSyncChunk.self, .other),

        (GatewayStatusUpdate.self, .other),
        (CarrierStatusUpdate.self, .other),
        (DroutingSyncChunk.self, .other),

        (DispatcherStatusUpdate.self, .other),
        (DispatcherSyncChunk.self, .other),

        (CacheInsert.self, .other),
        (CacheRemove.self, .other),
        (CacheSyncChunk.self, .other),

        (PresencePublish.self, .other),
        (PresenceQuery.self, .other),
        (PresenceSharingTagActive.self, .other),
        (PresenceSyncChunk.self, .other),

        (PuaUpdate.self, .other),

        (TransactionReply.self, .other),
        (TransactionRequest.self, .other),
        (TransactionCancel.self, .other),

        (EntityCreate.self, .other),
        (EntityUpdate.self, .other),
        (EntityParameterUpdate.self, .other),
        (EntityAcknowledge.self, .other),
        (EntityDelete.self, .other),
        (LogicEntityDelete.self, .other),
        (MediaEntityDelete.self, .other),
        (EntitySyncChunk.self, .other),

        (SiprecSessionContext.self, .other),
        (SiprecContext.self, .other),

        (RtpRelayOfferContext.self, .other),
        (RtpRelayContext.self, .other),

        (DeflateEnvelope.self, .deflateEnvelope),
        (GossipSummary.self, .gossipSummary),
        (GossipDigest.self, .gossipDigest),
        (GossipDelta.self, .gossipDelta),
        (HeartbeatRequest.self, .heartbeatRequest),
        (Heartbeat.self, .heartbeat),
        (ProbeRequest.self, .probeRequest),
        (ProbeResult.self, .probeResult),
        (LeaseRequest.self, .leaseRequest),
        (LeaseAnswer.self, .leaseAnswer),
        (GossipMemory.self, .gossipMemory),
        (GossipSealed.self, .gossipSealed),
        (StreamOpen.self, .other),
        (StreamAck.self, .other),
        (StreamStop.self, .other),
        (TableFollow.self, .other),
        (TableProbe.self, .other),
        (TableSnapshot.self, .other),
        (TableUpdate.self, .other),
        (TableCurrent.self, .other),
        (TableRefusal.self, .other),
    ]
}
