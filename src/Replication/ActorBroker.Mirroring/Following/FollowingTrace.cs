using Microsoft.Extensions.Logging;

namespace ActorBroker.Mirroring.Following;

/// <summary>The log events of following a source's topics, offsets and ACLs.</summary>
internal static partial class FollowingTrace
{
    [LoggerMessage(8450, LogLevel.Information, "Cluster link {Link} {Change}")]
    public static partial void Changed(ILogger logger, string link, string change);

    [LoggerMessage(8451, LogLevel.Warning, "Cluster link {Link}: {Warning}")]
    public static partial void Warned(ILogger logger, string link, string warning);
}
