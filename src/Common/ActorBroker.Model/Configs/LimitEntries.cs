using System.Globalization;
using ActorBroker.Model.Figures;

namespace ActorBroker.Model.Configs;

/// <summary>The entries of DescribeConfigs for the limits of users. They are returned only on request.</summary>
internal static class LimitEntries
{
    /// <summary>The topic setting that names the user against whose limits the topic counts. The controller stores it separately.</summary>
    public const string Creator = "actorbroker.creator";

    /// <summary>A broker's read-only entry with a line for each quota in use.</summary>
    public const string Usage = "actorbroker.quota.usage";

    public static string FormatUsage(IEnumerable<QuotaFigures> usage) => string.Join('\n', usage.Select(static one => string.Create(
        CultureInfo.InvariantCulture,
        $"{Uri.EscapeDataString(one.User)} {Uri.EscapeDataString(one.ClientId)} {one.Quota} {one.Used} {one.Limit}")));

    public static IEnumerable<QuotaFigures> ParseUsage(string? value) =>
        from line in value?.Split('\n', StringSplitOptions.RemoveEmptyEntries) ?? []
        let fields = Array.ConvertAll(line.Split(' '), Uri.UnescapeDataString)
        select new QuotaFigures(
            fields[0], fields[1], fields[2],
            double.Parse(fields[3], CultureInfo.InvariantCulture), double.Parse(fields[4], CultureInfo.InvariantCulture));
}
