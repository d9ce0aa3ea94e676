using ActorBroker.Coordination.Sharing;
using ActorBroker.Model;

namespace ActorBroker.Server.Sharing;

/// <summary>Reads what a member says of its records, and finds what makes no sense whatever it has.</summary>
internal static class AcknowledgementReader
{
    private const short FirstVersionWithRenew = 2;

    /// <param name="batches">First offset, last offset and types of each, as they came.</param>
    /// <param name="isRenewing">Whether the request is one that may renew locks.</param>
    /// <returns>Null when it makes no sense.</returns>
    public static IReadOnlyList<Acknowledgement>? Read(IEnumerable<(long First, long Last, List<sbyte> Types)> batches, short version, bool isRenewing)
    {
        var highest = version >= FirstVersionWithRenew ? AcknowledgeType.Renew : AcknowledgeType.Reject;
        var read = new List<Acknowledgement>();
        var next = 0L;
        foreach (var (first, last, types) in batches)
        {
            if (first < next || last < first || types.Count == 0 || (types.Count > 1 && types.Count != last - first + 1)
                || types.Exists(type => type < 0 || type > (sbyte)highest || (type == (sbyte)AcknowledgeType.Renew && !isRenewing)))
            {
                return null;
            }

            read.Add(new Acknowledgement(new Offset(first), new Offset(last), [.. types.Select(static type => (AcknowledgeType)type)]));
            next = last + 1;
        }

        return read;
    }
}
