using ActorBroker.Model;

namespace ActorBroker.Coordination.Groups;

/// <summary>Generates the ids of members that use the classic protocol.</summary>
internal static class ClassicMemberId
{
    /// <summary>Returns the instance id or client id, shortened to fit the string limit, followed by a UUID.</summary>
    public static string Create(GroupRequest.Join request)
    {
        var suffix = $"-{request.NewMemberUuid}";
        return StringLimit.Truncate(request.GroupInstanceId ?? request.ClientId, StringLimit.MaxBytes - suffix.Length) + suffix;
    }
}
