using System.Globalization;
using ActorBroker.Client;
using ActorBroker.WebConsole.Http;

namespace ActorBroker.WebConsole.Security;

/// <summary>How much somebody may do.</summary>
/// <param name="Entity">By <c>user</c>, <c>clientId</c>, <c>ip</c>: a name, or null for all that have no quota of their own.</param>
public sealed record QuotaRow(IReadOnlyDictionary<string, string?> Entity, IReadOnlyDictionary<string, double> Values);

/// <summary>New quotas of somebody.</summary>
/// <param name="Set">By Kafka's names, as <c>producer_byte_rate</c>.</param>
/// <param name="Reset">Names of those to remove.</param>
public sealed record NewQuotas(
    IReadOnlyDictionary<string, string?> Entity, IReadOnlyDictionary<string, double>? Set = null, IReadOnlyList<string>? Reset = null)
{
    /// <summary>Gets further quotas to set, as text that may have a unit, such as <c>10MB/s</c>.</summary>
    public IReadOnlyDictionary<string, string>? SetWithUnits { get; init; }
}

/// <summary>Quotas of users, clients and addresses.</summary>
internal static class QuotaEndpoints
{
    private static readonly Dictionary<string, string> Types = new() { ["user"] = QuotaSubject.UserType, ["clientId"] = QuotaSubject.ClientType, ["ip"] = QuotaSubject.IpType };

    public static void Map(RouteTable routes)
    {
        routes.List("/quotas", "Lists quotas.", static () => SecurityJson.Default.IReadOnlyListQuotaRow, ListAsync,
            new(static row => string.Join(' ', row.Entity.Values),
                new() { ["entity"] = static row => string.Join(' ', row.Entity.Values) }));
        routes.Change("PUT", "/quotas", "Changes the quotas of a user, a client ID, a user and client ID pair, or an IP address.",
            static () => SecurityJson.Default.NewQuotas, static () => SecurityJson.Default.QuotaRow, ChangeAsync);
    }

    private static async Task<IReadOnlyList<QuotaRow>> ListAsync(ConsoleRequest request) =>
        [.. (await request.User.Admin.Quotas.DescribeAsync([], cancellation: request.Cancellation).ConfigureAwait(false)).Select(Of)];

    private static async Task<QuotaRow> ChangeAsync(ConsoleRequest request, NewQuotas edit)
    {
        if (edit.Entity is not { Count: > 0 } || edit.Entity.Keys.FirstOrDefault(static type => !Types.ContainsKey(type)) is not null)
        {
            throw ProblemException.BadInput("The quota entity must specify user, clientId, both, or ip.");
        }

        QuotaSubject[] subjects = [.. edit.Entity.Select(static one => new QuotaSubject(Types[one.Key], one.Value))];
        QuotaChange[] changes = [.. (edit.Set ?? new Dictionary<string, double>()).Select(static one => new QuotaChange(one.Key, one.Value)), .. (edit.Reset ?? []).Select(static name => new QuotaChange(name, null))];
        changes = [.. changes, .. edit.SetWithUnits?.Select(static one => Parse(one.Key, one.Value)) ?? []];
        if (changes.Length == 0)
        {
            throw ProblemException.BadInput("Specify at least one quota in 'set' or 'reset'.");
        }

        var quotas = request.User.Admin.Quotas;
        await quotas.AlterAsync(subjects, changes, cancellation: request.Cancellation).ConfigureAwait(false);
        var now = await quotas.DescribeAsync(subjects, strict: true, request.Cancellation).ConfigureAwait(false);
        return now.Select(Of).FirstOrDefault() ?? new QuotaRow(edit.Entity, new Dictionary<string, double>());
    }

    private static QuotaChange Parse(string name, string text) =>
        double.TryParse(UnitInput.Read(name, text), NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
            && double.IsFinite(number)
            ? new(name, number)
            : throw ProblemException.BadInput($"{name}: expected a number, found \"{text}\".");

    private static QuotaRow Of(QuotaDescription quota) =>
        new(quota.Subjects.ToDictionary(static subject => Types.First(type => type.Value == subject.Type).Key, static subject => subject.Name), quota.Values);
}
