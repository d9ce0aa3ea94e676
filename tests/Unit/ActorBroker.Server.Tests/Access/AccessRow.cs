using System.Globalization;
using ActorBroker.Protocol;

namespace ActorBroker.Server.Tests.Access;

/// <summary>A row of acl.tsv: what Kafka 4.3 asks for before it does what an API says.</summary>
/// <param name="Where">On Kafka's brokers, its controllers or both.</param>
/// <param name="Error">What who lacks the right is told; in brackets what else happens.</param>
internal sealed record AccessRow(int Number, ApiKey? Api, string Where, AclOperation? Operation, ResourceType? Type, string Name, string Error, string Notes)
{
    /// <summary>All rows, in the order of the file.</summary>
    public static IReadOnlyList<AccessRow> All { get; } = Read();

    /// <summary>Another right does as well: the next row's.</summary>
    public bool IsReplaceable => Error.StartsWith("(falls back", StringComparison.Ordinal);

    /// <summary>The rows whose right is enough without this one's.</summary>
    public IEnumerable<AccessRow> Alternatives => All.Where(row => row.Api == Api && row != this && (
        IsReplaceable ? row.Number == Number + 1 : row.IsReplaceable && (row.Number == Number - 1 || row.Error.EndsWith("rows)", StringComparison.Ordinal))));

    /// <summary>What a client is told that has neither this right nor one in its place.</summary>
    public ErrorCode? Refusal => Enum.TryParse<ErrorCode>((IsReplaceable ? All[Number + 1].Error : Error).Replace("_", "", StringComparison.Ordinal), ignoreCase: true, out var code) ? code : null;

    public override string ToString() => $"{Number} {Api?.ToString() ?? Name} {Operation} {Type} on {Where}";

    private static List<AccessRow> Read()
    {
        using var file = typeof(AccessRow).Assembly.GetManifestResourceStream("acl.tsv")!;
        using var reader = new StreamReader(file);
        return [.. reader.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries).Skip(1).Select(static (line, number) =>
        {
            var cells = line.Split('\t');
            return new AccessRow(
                number, cells[0] == "*" ? null : (ApiKey)short.Parse(cells[0], CultureInfo.InvariantCulture), cells[2], Parse<AclOperation>(cells[3]), cells[0] == "*" ? null : Parse<ResourceType>(cells[4]),
                cells[5], cells[6], cells[7]);
        })];
    }

    private static T? Parse<T>(string name)
        where T : struct, Enum => name.Length == 0 ? null : Enum.Parse<T>(name.Replace("_", "", StringComparison.Ordinal), ignoreCase: true);
}
