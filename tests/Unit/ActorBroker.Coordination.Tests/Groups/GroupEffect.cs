global using GroupEffect = ActorBroker.Coordination.CoordinatorEffect<ActorBroker.Coordination.Groups.GroupRecord, ActorBroker.Coordination.Groups.GroupReply>;
