using Microsoft.Extensions.Logging;

namespace ActorBroker.Server.Configs;

/// <summary>Log messages about settings that change at run time.</summary>
internal static partial class ConfigTrace
{
    [LoggerMessage(1888, LogLevel.Warning, "{ResourceType} {ResourceName}: {Warning}")]
    public static partial void InertSetting(ILogger logger, string resourceType, string resourceName, string warning);
}
