using System.Globalization;
using ActorBroker.Client;

namespace ActorBroker.Connect.Runtime;

/// <summary>The static members (KIP-345) of a sink's tasks. They stay in the group after they disconnect, until removed.</summary>
internal sealed class SinkMembers(KafkaAdmin admin, string group, string prefix)
{
    private const string Reason = "the Connect task stopped";

    public string InstanceIdOf(int task) => $"{prefix}{task}";

    public async Task<GroupDescription> DescribeAsync(CancellationToken cancellation) =>
        (await admin.DescribeGroupsAsync([group], cancellation))[0];

    /// <summary>Removes one task's member. With a member id, this has no effect on a newer instance of the task.</summary>
    public Task RemoveAsync(int task, string memberId, CancellationToken cancellation) =>
        admin.RemoveMembersAsync(group, [new GroupMember(memberId, InstanceIdOf(task), "", "", [])], Reason, cancellation);

    /// <summary>Removes the members of a task and all later tasks, which a killed worker may have left behind.</summary>
    public async Task RemoveFromAsync(int firstTask, CancellationToken cancellation)
    {
        var stale = (await DescribeAsync(cancellation)).Members.Where(member => TaskOf(member.InstanceId) >= firstTask).ToList();
        if (stale.Count > 0)
        {
            await admin.RemoveMembersAsync(group, stale, Reason, cancellation);
        }
    }

    private int? TaskOf(string? instanceId) => instanceId?.StartsWith(prefix, StringComparison.Ordinal) == true
        && int.TryParse(instanceId.AsSpan(prefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var task) ? task : null;
}
