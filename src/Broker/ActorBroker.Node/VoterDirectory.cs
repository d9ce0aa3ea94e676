using System.Globalization;
using ActorBroker.Engine;
using ActorBroker.Model;
using ActorBroker.Model.Options;

namespace ActorBroker.Node;

/// <summary>
/// Combines the voters' ids, which only the quorum decides, with their addresses. An address comes from the running member, or else from
/// the last time that it ran, or else from the settings. Settings that have been edited since then come first.
/// </summary>
internal sealed class VoterDirectory
{
    private readonly string configuredText;
    private readonly Dictionary<NodeId, HostPort> addresses = [];

    /// <param name="hasIds">False if the settings give only the voters' addresses.</param>
    /// <param name="stored">An earlier <see cref="Text"/>, which is ignored if it is damaged.</param>
    public VoterDirectory(IReadOnlyList<VoterOptions> configured, bool hasIds, string? stored)
    {
        Voters = [.. configured.OrderBy(static voter => voter.Id)];
        configuredText = Format(Voters);
        var (earlierSettings, earlier) = stored?.Split('\n') is [var first, var second, ""] ? (first, Parse(second)) : ("", []);
        var isCurrent = earlierSettings == configuredText && earlier is not [];
        IEnumerable<VoterOptions> settings = hasIds ? configured : [];
        Learn(isCurrent ? settings.Concat(earlier) : earlier.Concat(settings));
        if (isCurrent)
        {
            Adopt(earlier.Select(static voter => voter.Id));
        }
    }

    /// <summary>Gets the voters by ascending id. The list is replaced only when it changes.</summary>
    public IReadOnlyList<VoterOptions> Voters { get; private set; }

    /// <summary>Gets what to store for the next start; null if the settings say the same.</summary>
    public string? Text => Format(Voters) is var text && text != configuredText ? $"{configuredText}\n{text}\n" : null;

    /// <summary>Notes the addresses of nodes. They take effect with the next <see cref="Adopt"/>.</summary>
    public void Learn(IEnumerable<VoterOptions> nodes)
    {
        foreach (var node in nodes.Where(ClusterVoters.HasAddress))
        {
            addresses[node.Id] = node.Address;
        }
    }

    public void Adopt(IEnumerable<NodeId> ids)
    {
        List<VoterOptions> voters =
            [.. ids.Order().Select(id => addresses.TryGetValue(id, out var address) ? new(id, address) : ClusterVoters.WithoutAddress(id))];
        Voters = voters.SequenceEqual(Voters) ? Voters : voters;
    }

    private static string Format(IEnumerable<VoterOptions> voters) =>
        string.Join(',', voters.Select(static voter => ClusterVoters.HasAddress(voter) ? $"{voter.Id}@{voter.Address}" : $"{voter.Id}@"));

    private static List<VoterOptions> Parse(string text)
    {
        List<VoterOptions> voters = [];
        foreach (var entry in text.Split(','))
        {
            if (entry.Split('@') is not [var id, var address]
                || !int.TryParse(id, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
                || voters.Exists(voter => voter.Id.Value == number))
            {
                return [];
            }

            voters.Add(HostPort.TryParse(address) is { } known ? new(new(number), known) : ClusterVoters.WithoutAddress(new(number)));
        }

        return voters;
    }
}
