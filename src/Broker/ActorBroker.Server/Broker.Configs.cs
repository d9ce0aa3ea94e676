using ActorBroker.Metadata;
using ActorBroker.Model.Configs;
using ActorBroker.Model.Security;
using ActorBroker.Server.Access;
using ActorBroker.Server.Configs;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Server;

public sealed partial class Broker
{
    /// <summary>Gets the logger for settings that are accepted but have no effect.</summary>
    public ILogger ConfigLog { get; init; } = NullLogger.Instance;

    /// <summary>Gets or sets the source of <see cref="LimitEntries.Usage"/>.</summary>
    internal Func<IReadOnlyList<Model.Figures.QuotaFigures>>? QuotaUsage { get; set; }

    /// <summary>Gets or sets the source of <see cref="Model.Figures.NodeResources.EntryName"/>.</summary>
    internal Func<Model.Figures.NodeResources>? Resources { get; set; }

    /// <summary>Gets or sets the source of <see cref="ServiceProblemsEntry"/>; null if the process hosts no services.</summary>
    internal Func<IReadOnlyList<string>>? ServiceProblems { get; set; }

    /// <summary>Gets or sets the check of new partitions; null if the node has no memory budget.</summary>
    internal PartitionMemory? PartitionMemory { get; set; }

    internal AclMemory? AclMemory { get; set; }

    internal Func<SecretsReport>? DescribeSecrets { get; set; }

    /// <summary>Gets or sets the source of <see cref="Model.Figures.SelfReport.EntryName"/>.</summary>
    internal Func<Model.Figures.SelfReport>? Report { get; set; }

    /// <summary>Gets or sets the source of the entries with the settings and the reports of all nodes.</summary>
    internal Func<string, Task<string>>? DescribeNodeSettings { get; set; }

    /// <summary>Gets or sets the source of <see cref="Model.Figures.LagEntry"/>.</summary>
    internal Func<Model.Figures.LagQuery, Visibility, Task<Model.Figures.CoordinatorLag>>? DescribeLag { get; set; }

    /// <summary>Gets or sets the source of <see cref="Model.Figures.NodeUsage.EntryName"/>.</summary>
    internal Func<Visibility, Model.Figures.NodeUsage>? DescribeUsage { get; set; }

    /// <summary>Logs a warning if a setting that a client has just stored has no effect.</summary>
    internal void WarnIfInert(ConfigResource resource, string name, string? value)
    {
        var isBroker = resource.Type == ConfigResourceType.Broker;
        if ((isBroker ? InertConfigs.BrokerWarning(name) : InertConfigs.TopicWarning(name, value, Options.Tiering.IsEnabled)) is { } warning)
        {
            ConfigTrace.InertSetting(
                ConfigLog, $"{resource.Type}", resource.Name is "" ? "default" : resource.Name, AclText.Visible(warning));
        }
    }
}
