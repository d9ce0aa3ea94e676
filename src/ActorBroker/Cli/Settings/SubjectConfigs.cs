using System.Globalization;
using ActorBroker.Cli.Options;
using ActorBroker.Client;
using ActorBroker.Hocon;
using ActorBroker.Model.Security;

namespace ActorBroker.Cli.Settings;

/// <summary>What kafka-configs shows and changes of users, clients and addresses: quotas, and passwords for SCRAM. <c>quotas</c> and <c>users</c> do the same in their own words.</summary>
internal sealed class SubjectConfigs(CommandContext context, KafkaAdmin admin, ConfigEntity entity)
{
    private const int DefaultIterations = 4_096;

    private static readonly Dictionary<string, ScramMechanism> Mechanisms = new() { ["SCRAM-SHA-256"] = ScramMechanism.Sha256, ["SCRAM-SHA-512"] = ScramMechanism.Sha512 };

    public async Task DescribeAsync(bool asJson, CancellationToken cancellation)
    {
        var quotas = (await admin.Quotas.DescribeAsync(entity.Subjects, cancellation: cancellation))
            .Where(quota => quota.Subjects.Select(static one => one.Type).ToHashSet().SetEquals(entity.SubjectTypes)).ToArray();
        IReadOnlyList<UserDescription> users = entity.SubjectTypes is [QuotaSubject.UserType] && entity.Subjects is not [{ Name: null }]
            ? await admin.Users.DescribeAsync(entity.Name is { } name ? [name] : null, cancellation) : [];
        if (asJson)
        {
            context.Json(new
            {
                Quotas = quotas.Select(static quota => new { quota.Subjects, quota.Values }),
                Credentials = users.SelectMany(static user => user.Credentials.Select(one => new { User = user.Name, Mechanism = NameOf(one.Mechanism), one.Iterations })),
            });
            return;
        }

        foreach (var quota in quotas)
        {
            context.Line($"Quota configs for {string.Join(", ", quota.Subjects.OrderByDescending(static one => one.Type).Select(NameOf))} are "
                + string.Join(", ", quota.Values.Select(static value => $"{value.Key}={value.Value.ToString("0.0###", CultureInfo.InvariantCulture)}")));
        }

        foreach (var user in users.Where(static user => user.Credentials.Count > 0))
        {
            context.Line($"SCRAM credential configs for user-principal '{user.Name}' are {string.Join(", ", user.Credentials.Select(static one => $"{NameOf(one.Mechanism)}=iterations={one.Iterations}"))}");
        }
    }

    public async Task AlterAsync(IReadOnlyList<KeyValuePair<string, string>> added, string[] deleted, CancellationToken cancellation)
    {
        if (entity.Subjects.Count != entity.SubjectTypes.Count || added.Count + deleted.Length == 0)
        {
            throw CommandException.Usage("--alter needs --entity-name or --entity-default, and --add-config or --delete-config.");
        }

        QuotaChange[] changes =
        [
            .. added.Where(static one => !Mechanisms.ContainsKey(one.Key)).Select(static one => new QuotaChange(one.Key, Number(one))),
            .. deleted.Where(static key => !Mechanisms.ContainsKey(key)).Select(static key => new QuotaChange(key, null)),
        ];
        if (changes.Length > 0)
        {
            await admin.Quotas.AlterAsync(entity.Subjects, changes, cancellation: cancellation);
        }

        await ChangePasswordsAsync(added.Where(static one => Mechanisms.ContainsKey(one.Key)), deleted.Where(Mechanisms.ContainsKey), cancellation);
        context.Done(string.Join(context.Out.NewLine, entity.Subjects.Select(Confirmation)), new { entity.Subjects });

        static string Confirmation(QuotaSubject subject)
        {
            var type = subject.Type == QuotaSubject.ClientType ? "client" : subject.Type;
            return subject.Name is { } name
                ? $"Completed updating config for {type} {name}."
                : $"Completed updating default config for {type}s in the cluster.";
        }
    }

    private async Task ChangePasswordsAsync(IEnumerable<KeyValuePair<string, string>> added, IEnumerable<string> deleted, CancellationToken cancellation)
    {
        foreach (var (mechanism, text) in added)
        {
            var parts = text.Split(',').Select(part => CommonOptions.Assignment(part, mechanism)).ToDictionary();
            if (!parts.TryGetValue("password", out var password) || !int.TryParse(parts.GetValueOrDefault("iterations", $"{DefaultIterations}"), NumberStyles.None, CultureInfo.InvariantCulture, out var iterations))
            {
                throw CommandException.Usage($"{mechanism}: expected [iterations=8192,password=…].");
            }

            await admin.Users.SetPasswordAsync(User(mechanism), password, Mechanisms[mechanism], iterations, cancellation);
        }

        foreach (var mechanism in deleted)
        {
            await admin.Users.RemovePasswordAsync(User(mechanism), Mechanisms[mechanism], cancellation);
        }
    }

    private string User(string mechanism) => entity.Subjects is [{ Type: QuotaSubject.UserType, Name: { } name }]
        ? name
        : throw CommandException.Usage($"{mechanism} can only be changed for a single named user.");

    private static double Number(KeyValuePair<string, string> quota) =>
        double.TryParse(HoconUnits.ToPlainNumber(quota.Key, quota.Value), NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
            ? number
            : throw CommandException.Usage($"{quota.Key}: expected a number, found \"{quota.Value}\".");

    private static string NameOf(ScramMechanism mechanism) => Mechanisms.First(known => known.Value == mechanism).Key;

    private static string NameOf(QuotaSubject subject)
    {
        var type = subject.Type == QuotaSubject.UserType ? "user-principal" : subject.Type;
        return subject.Name is { } name ? $"{type} '{name}'" : $"the default {type}";
    }
}
