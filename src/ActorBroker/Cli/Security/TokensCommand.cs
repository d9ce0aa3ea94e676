using System.CommandLine;
using System.Globalization;
using ActorBroker.Cli.Options;
using ActorBroker.Client;

namespace ActorBroker.Cli.Security;

/// <summary><c>tokens</c>, with the options of kafka-delegation-tokens.</summary>
internal sealed class TokensCommand(CommandContext context)
{
    private readonly ClusterAccess access = new();
    private readonly Option<bool> json = CommonOptions.Json();
    private readonly Option<bool> create = CommonOptions.Flag("--create", "Create a token and print it, including its HMAC.");
    private readonly Option<bool> renew = CommonOptions.Flag("--renew", "Renew a token.");
    private readonly Option<bool> expire = CommonOptions.Flag("--expire", "Expire a token.");
    private readonly Option<bool> describe = CommonOptions.Flag("--describe", "Show the tokens that you have permission to describe.");
    private readonly Option<string[]> owners = CommonOptions.Texts(
        "--owner-principal", "User:name", "With --create: the token owner, by default you. With --describe: only tokens of this owner.");
    private readonly Option<string[]> renewers = CommonOptions.Texts(
        "--renewer-principal", "User:name", "With --create: another principal that may renew the token.");
    private readonly Option<string?> hmac = CommonOptions.Text("--hmac", "base64", "With --renew and --expire: the token's HMAC.");
    private readonly Option<long?> maxLifetime = CommonOptions.LongNumber(
        "--max-life-time-period", "ms", "With --create: the token's maximum lifetime. Default: the broker's limit.").AsDuration();
    private readonly Option<long?> renewPeriod = CommonOptions.LongNumber(
        "--renew-time-period", "ms", "With --renew: the time from now until the token expires. Default: the broker's renewal period.")
        .AsDuration();
    private readonly Option<long?> expiryPeriod = CommonOptions.LongNumber(
        "--expiry-time-period", "ms", "With --expire: the time from now until the token expires. Default: expire immediately.")
        .AsDuration();
    private readonly Option<bool> showHmac = CommonOptions.Flag("--show-hmac", "With --describe: include the secret HMACs.");

    public static Command Build(CommandContext context)
    {
        var self = new TokensCommand(context);
        var command = new Command("tokens", "Create, renew, expire and describe delegation tokens.")
        {
            self.create, self.renew, self.expire, self.describe, self.owners, self.renewers, self.hmac, self.maxLifetime, self.renewPeriod, self.expiryPeriod, self.showHmac, self.access, self.json,
        };
        command.SetAction(self.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var action = CommonOptions.Single(arguments, create, renew, expire, describe);
        var secret = action == renew || action == expire ? Secret(arguments) : null;
        var owner = arguments.GetRequiredValue(owners);
        if (action == create && owner.Length > 1)
        {
            throw CommandException.Usage("--create accepts only one --owner-principal.");
        }

        await using var admin = access.Admin(arguments);
        if (action == describe)
        {
            Show(await admin.Tokens.DescribeAsync(owner.Length > 0 ? owner : null, cancellation), arguments.GetValue(showHmac), arguments.GetValue(json));
        }
        else if (action == create)
        {
            Show([await admin.Tokens.CreateAsync(arguments.GetRequiredValue(renewers), owner.SingleOrDefault(), arguments.GetValue(maxLifetime) ?? -1, cancellation)], withSecret: true, arguments.GetValue(json));
        }
        else
        {
            var expiresAt = action == renew
                ? await admin.Tokens.RenewAsync(secret, arguments.GetValue(renewPeriod) ?? -1, cancellation)
                : await admin.Tokens.ExpireAsync(secret, arguments.GetValue(expiryPeriod) ?? -1, cancellation);
            if (arguments.GetValue(json))
            {
                context.Json(new { ExpiresAt = expiresAt });
            }
            else
            {
                context.Line($"The token expires at {Time(expiresAt)}.");
            }
        }

        return ExitCode.Ok;
    }

    private byte[] Secret(ParseResult arguments)
    {
        var text = CommonOptions.Required(arguments, hmac);
        var bytes = new byte[text.Length];
        return Convert.TryFromBase64String(text, bytes, out var length) && length > 0
            ? bytes[..length]
            : throw CommandException.Usage("--hmac is not valid base64.");
    }

    private void Show(IReadOnlyList<DelegationToken> tokens, bool withSecret, bool asJson)
    {
        if (asJson)
        {
            context.Json(tokens.Select(token => new
            {
                token.Id, Hmac = withSecret ? Convert.ToBase64String(token.Hmac.Span) : null, token.Owner, token.Requester, token.Renewers, token.IssuedAt, token.ExpiresAt, token.LastsUntil,
            }));
            return;
        }

        context.Table(
            [
                "TOKEN-ID", .. withSecret ? ["HMAC"] : Array.Empty<string>(),
                "OWNER", "REQUESTER", "RENEWERS", "ISSUED", "EXPIRES", "LASTS-UNTIL",
            ],
            tokens.OrderBy(static token => token.IssuedAt).Select(token => (string[])
            [
                token.Id, .. withSecret ? [Convert.ToBase64String(token.Hmac.Span)] : Array.Empty<string>(), token.Owner, token.Requester.Length > 0 ? token.Requester : "-",
                token.Renewers.Count > 0 ? string.Join(',', token.Renewers) : "-", Time(token.IssuedAt), Time(token.ExpiresAt), Time(token.LastsUntil),
            ]));
    }

    private static string Time(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss'Z'", CultureInfo.InvariantCulture);
}
