using System.Text.RegularExpressions;

namespace Architecture.Tests;

/// <summary>A new place at which messages leave must be a decision. See docs/concepts/guarantees.md.</summary>
public sealed partial class ExitTests
{
    [Fact]
    public void Messages_leave_queues_and_entities_only_at_the_listed_places() => Assert.Equal(
        [
            "BusCore.cs: Delivered",
            "BusLocks.cs: Acknowledged Dropped",
            "BusStore.cs: Acknowledged Lost",
            "DeadLetterSender.cs: Dropped Lost Purged",
            "EntityChanges.cs: Purged",
            "EntityForwarder.cs: Moved",
            "EntityQueries.cs: Purged",
            "LetterLane.cs: Moved",
            "QueueCore.cs: Acknowledged Delivered Dropped Lost Moved Purged",
            "TopicFanOut.cs: Moved",
        ],
        List(ExitReason()));

    [Fact]
    public void Queues_and_entities_are_deleted_only_at_the_listed_places() => Assert.Equal(
        [
            "EntityDirectory.cs: Requested",
            "QueueHost.cs: Retired",
            "QueueHosts.cs: Retired",
            "QueueJanitor.cs: NodeLost OwnerClosed Unused",
            "QueueReceiver.cs: AutoDeleted",
            "QueueSession.cs: NodeLost OwnerClosed Requested",
        ],
        List(StoreReason()));

    [Fact]
    public void MQTT_messages_are_dropped_or_counted_as_dropped_only_at_the_listed_places() => Assert.Equal(
        [
            "BacklogReader.cs: QueueFull Retention",
            "BrokerStatistics.cs: QueueFull",
            "ClientSession.cs: SessionEnded",
            "ClusterSessions.cs: SessionEnded",
            "ConnectTerms.cs: Rejected",
            "DeliveryWindow.cs: Denied Retention TooLarge",
            "MqttEngine.cs: Retention",
            "MqttMetrics.cs: InvalidKey QueueFull RetainedFull Retention Unconfirmed",
            "RetainedMessages.cs: RetainedFull",
            "SessionInbox.cs: Rejected Unconfirmed",
            "SessionOutbox.cs: Denied Expired Retention",
            "SharedGroup.cs: SessionEnded",
            "SubscriptionIndex.cs: Expired InvalidKey QueueFull Retention",
            "WillPublisher.cs: Rejected",
        ],
        List(DropReason()));

    [Fact]
    public void Topics_and_their_records_are_deleted_only_from_the_listed_places() => Assert.Equal(
        [
            "ApplicationReset.cs: DeleteTopics",
            "DeclaredTopicPlanner.cs: DeleteTopics",
            "DeleteRecordsCommand.cs: DeleteRecords",
            "DeleteRecordsHandler.cs: DeleteRecords",
            "DeletedTopicActions.cs: DeleteTopics",
            "ICoordinatorLog.cs: DeleteRecords",
            "InstanceMaintenance.cs: DeleteRecords",
            "ServiceFollowing.cs: DeleteTopics",
            "SqlCommandExecutor.cs: DeleteTopics",
            "SqlQueryCleaner.cs: DeleteTopics",
            "SqlTakeover.cs: DeleteRecords",
            "TopicEndpoints.cs: DeleteRecords DeleteTopics",
            "TopicsCommand.cs: DeleteTopics",
            "UnfinishedRestore.cs: DeleteTopics",
        ],
        List(Deletion()));

    [Fact]
    public void Losses_are_recorded_only_at_the_listed_places() => Assert.Equal(
        [
            "ConnectService.cs: Of",
            "DeadLetterSender.cs: Abandoned",
            "EngineContext.cs: Of",
            "LoadedHost.cs: OfContestedConnector OfUncleanElection",
            "Loss.cs: Compacted Contested Overtaken Overwritten Truncated",
            "QueueClients.cs: Overflowed",
            "QueueHost.cs: Damaged",
            "QueueTakeover.cs: Unmirrored",
            "SqlQueryInstance.cs: Of",
            "TopicFanOut.cs: Overflowed Rejected",
            "TopicFeed.cs: Of",
        ],
        List(LossReason()));

    private static string[] List(Regex reason) =>
    [
        .. (from file in SourceFile.Rooms
            let reasons = reason.Matches(file.Code).Select(static match => match.Groups[1].Value).Distinct().Order().ToList()
            where reasons.Count > 0
            select $"{Path.GetFileName(file.Path)}: {string.Join(' ', reasons)}").Order(StringComparer.Ordinal),
    ];

    [GeneratedRegex(@"(?<![\w.])Exit\.(\w+)")]
    private static partial Regex ExitReason();

    [GeneratedRegex(@"StoreExit\.(\w+)")]
    private static partial Regex StoreReason();

    [GeneratedRegex(@"MessageDrop\.(\w+)")]
    private static partial Regex DropReason();

    [GeneratedRegex(@"\.(DeleteTopics|DeleteRecords)Async\(")]
    private static partial Regex Deletion();

    [GeneratedRegex(@"(?<![\w.])(?:LossKind\.|Loss\.(?=Of))(\w+)")]
    private static partial Regex LossReason();
}
