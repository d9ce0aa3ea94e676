using ActorBroker.Client;

namespace ActorBroker.Streams;

/// <summary>How the instances of an application share its tasks. All running instances must use the same protocol.</summary>
public enum StreamsGroupProtocol
{
    /// <summary>A streams group, unless the cluster has no streams groups or other instances already use the classic protocol.</summary>
    Automatic,

    /// <summary>A streams group (KIP-1071), in which the broker assigns the tasks.</summary>
    Streams,

    /// <summary>A classic group, in which one of the instances assigns the tasks. Every cluster supports it.</summary>
    Classic,
}

/// <summary>Chooses the group protocol from the options and the cluster.</summary>
internal sealed class GroupProtocolChoice
{
    public const string Property = "group.protocol";

    private readonly StreamsGroupProtocol requested;

    /// <summary>The names of the given settings that only the classic protocol has, separated by commas.</summary>
    private readonly string classicSettings;

    /// <exception cref="ArgumentException">The settings contradict each other.</exception>
    public GroupProtocolChoice(StreamsOptions options, PropertyValues given)
    {
        requested = given.OneOf(
            Property, options.GroupProtocol, ("streams", StreamsGroupProtocol.Streams), ("classic", StreamsGroupProtocol.Classic));
        if (options.GroupProtocol != StreamsGroupProtocol.Automatic && options.GroupProtocol != requested)
        {
            throw given.Wrong(Property, $"contradicts GroupProtocol, which is {options.GroupProtocol}. Remove one of them.");
        }

        (string Name, object? Value)[] settings =
        [
            (nameof(options.StandbyReplicas), options.StandbyReplicas),
            (nameof(options.WarmupReplicas), options.WarmupReplicas),
            (nameof(options.AcceptableRecoveryLag), options.AcceptableRecoveryLag),
            ("session.timeout.ms", given.Text("session.timeout.ms")),
            ("heartbeat.interval.ms", given.Text("heartbeat.interval.ms")),
        ];
        classicSettings = string.Join(", ", settings.Where(static setting => setting.Value is not null).Select(static one => one.Name));
        if (requested == StreamsGroupProtocol.Streams && classicSettings.Length > 0)
        {
            throw new ArgumentException(
                $"These settings need the classic group protocol: {classicSettings}. Set the group's streams.* settings instead.");
        }
    }

    public async Task<bool> IsClassicAsync(StreamsInstance instance, CancellationToken cancellation)
    {
        var reason = await FindReasonForClassicAsync(instance, cancellation).ConfigureAwait(false);
        if (reason is not null)
        {
            StreamGroupTrace.UsingClassicProtocol(instance.Log, instance.Options.ApplicationId, reason);
        }
        else if (classicSettings.Length > 0)
        {
            StreamGroupTrace.ClassicSettingsUnused(instance.Log, instance.Options.ApplicationId, classicSettings);
        }

        return reason is not null;
    }

    /// <summary>Returns whether other instances are in a classic group, as they are after their cluster has been upgraded.</summary>
    private static async Task<bool> HasClassicInstancesAsync(StreamsInstance instance, CancellationToken cancellation)
    {
        var deadlineMs = Environment.TickCount64 + instance.Settings.Common.SessionTimeoutMs;
        for (var attempt = 1; ; attempt++)
        {
            var groups = await instance.Topics.Admin.DescribeGroupsAsync([instance.Options.ApplicationId], cancellation)
                .ConfigureAwait(false);

            // A classic group does not reveal its protocol name during a rebalance.
            if (groups[0] is not { Members.Count: > 0, Assignor: "" } || Environment.TickCount64 > deadlineMs)
            {
                return groups[0].Members.Count > 0 && ClassicMetadata.IsProtocolName(groups[0].Assignor);
            }

            await Task.Delay(instance.Settings.Common.RetryPause(attempt), cancellation).ConfigureAwait(false);
        }
    }

    private async Task<string?> FindReasonForClassicAsync(StreamsInstance instance, CancellationToken cancellation)
    {
        if (requested == StreamsGroupProtocol.Classic)
        {
            return "the options require it";
        }

        var (isSupported, group) = await new StreamsProtocolSession(instance).ProbeAsync(cancellation).ConfigureAwait(false);
        if (requested == StreamsGroupProtocol.Streams)
        {
            return isSupported ? null : throw new StreamsException(
                "The cluster does not support streams groups (KIP-1071). Enable the feature streams.version, "
                + "or set GroupProtocol to Automatic.");
        }

        return !isSupported ? "the cluster has no streams groups"
            : group is null && await HasClassicInstancesAsync(instance, cancellation).ConfigureAwait(false) ? "its other instances do"
            : null;
    }
}
