// SPDX-License-Identifier: Apache-2.0
#include "broker/control/site/site_peers.h"

#include <fmt/core.h>

#include "protocol/codes.h"

namespace gantry::broker {
namespace {

constexpr std::chrono::seconds kStatusTimeout{3};
constexpr std::int64_t kStatusLastsUs = 4'000'000, kContactLastsUs = 60'000'000;
constexpr std::int64_t kDeniedRetryUs = 10'000'000;  // so as not to exhaust the login limit

protocol::Command site_request(protocol::RequestCode code, std::string body) {
  auto request = protocol::Command::request(protocol::to_int(code));
  request.body = std::move(body);
  return request;
}

template <class Body>
Result<Body> body_in(const Result<protocol::Command>& response) {
  const auto command = successful(response);
  return command ? Body::from_json(command->body) : std::unexpected(command.error());
}

}  // namespace

Result<protocol::Command> successful(Result<protocol::Command> response) {
  if (!response || response->code == 0) return response;
  const bool is_busy = response->code == protocol::to_int(protocol::ResponseCode::kSystemBusy);
  return make_error(is_busy ? ErrorCode::kBusy : ErrorCode::kConflict,
                    response->remark.value_or("rejected"));
}

SitePeers::SitePeers(BrokerContext& context, runtime::Shard& shard,
                     const NamesrvRegistrar& registrar, const SitePeer& own,
                     std::function<void()> changed)
    : context_(context),
      registrar_(registrar),
      own_(own),
      changed_(std::move(changed)),
      namesrvs_(shard, nullptr, context.member_security),
      clients_(context, shard) {}

void SitePeers::poll() {
  const std::int64_t now_us = context_.clock.steady_us();
  const bool is_drill = own_.membership.is_drill();
  std::erase_if(known_.members, [&](const auto& entry) {
    return now_us - entry.second.heard_us > kStatusLastsUs || !check_same_set(own_, entry.second);
  });
  std::erase_if(contacts_, [&](const auto& entry) {
    const Contact& contact = entry.second;
    return !contact.is_in_flight &&
           (now_us - contact.seen_us > kContactLastsUs || (is_drill && !contact.is_local));
  });
  for (const std::string& namesrv : registrar_.addresses()) report(namesrv);
  if (!is_drill) ask_other_site();
  for (const auto& [address, contact] : contacts_) exchange(address);
}

void SitePeers::report(const std::string& namesrv) {
  if (!reports_in_flight_.insert(namesrv).second) return;
  namesrvs_.call(
      namesrv, site_request(protocol::RequestCode::kReportSite, own_.member.to_json()),
      kStatusTimeout, lifetime_.guard([this, namesrv](const Result<protocol::Command>& response) {
        reports_in_flight_.erase(namesrv);
        auto listed = body_in<protocol::SiteMembers>(response);
        if (!listed) {
          if (!known_.local_listing)
            namesrv_problem_ = fmt::format("the NameServer {} does not list this member: {}",
                                           namesrv, listed.error().message);
          return;
        }
        namesrv_problem_.clear();
        std::erase_if(listed->members, [&](const auto& member) {
          return member.site != own_.member.site || member.cluster != own_.member.cluster;
        });
        for (const auto& member : listed->members) add_contact(member, true);
        known_.local_listing = std::move(listed->members);
      }));
}

void SitePeers::ask_other_site() {
  const std::vector<std::string>& namesrvs = context_.config.site_peer;
  if (namesrvs.empty() || std::exchange(is_asking_, true)) return;
  const std::string& namesrv = namesrvs[remote_namesrv_ % namesrvs.size()];
  clients_.remote.call(
      namesrv,
      site_request(protocol::RequestCode::kGetSites, {}).with("brokerName", own_.member.set),
      kStatusTimeout, lifetime_.guard([this, namesrv](const Result<protocol::Command>& response) {
        is_asking_ = false;
        if (auto listed = body_in<protocol::SiteMembers>(response)) {
          take_remote_listing(std::move(listed->members));
        } else {
          listing_problem_ = fmt::format("sitePeer {} does not respond over TLS: {}", namesrv,
                                         listed.error().message);
        }
        if (!listing_problem_.empty()) ++remote_namesrv_;
      }));
}

void SitePeers::take_remote_listing(Listing listing) {
  const protocol::SiteMember& own = own_.member;
  listing_problem_ = "sitePeer lists no broker that has a siteName";
  std::erase_if(listing, [&](const protocol::SiteMember& member) {
    if (member.cluster != own.cluster) {
      listing_problem_ =
          fmt::format("sitePeer belongs to the foreign cluster {}, but brokerClusterName is {}",
                      member.cluster, own.cluster);
    } else if (member.site == own.site) {
      listing_problem_ = fmt::format("sitePeer leads to a site that is also named {}", own.site);
    }
    return member.cluster != own.cluster || member.site == own.site;
  });
  if (!listing.empty()) {
    remote_site_ = listing.front().site;
    listing_problem_ = fmt::format("site {} has no running broker set {}", remote_site_, own.set);
  }
  for (const protocol::SiteMember& member : listing) {
    if (member.set == own.set && !listing_problem_.empty()) {
      listing_problem_ =
          member.address.empty()
              ? fmt::format("this broker set has no external address at site {}", member.site)
              : "";
    }
    remote_addresses_.insert(member.address);
    add_contact(member, false);
  }
  known_.remote_listing = std::move(listing);
}

void SitePeers::add_contact(const protocol::SiteMember& member, bool is_local) {
  if (member.set != own_.member.set || member.address.empty() ||
      (is_local && member.address == own_.member.address))
    return;
  const auto [entry, is_new] = contacts_.try_emplace(member.address, Contact{is_local});
  entry->second.is_shared = !is_local && member.address == member.external_address;
  entry->second.seen_us = context_.clock.steady_us();
  if (is_new) exchange(member.address);
}

void SitePeers::exchange(const std::string& address) {
  Contact& contact = contacts_.at(address);
  if (contact.is_in_flight || context_.clock.steady_us() < contact.retry_us ||
      (!contact.is_local && own_.membership.is_drill()))
    return;
  contact.is_in_flight = true;
  clients_.to(contact.is_local)
      .call(address, site_request(protocol::RequestCode::kExchangeSiteStatus, own_.to_json()),
            kStatusTimeout,
            lifetime_.guard([this, address](const Result<protocol::Command>& response) {
              on_exchanged(address, response);
            }));
}

void SitePeers::on_exchanged(const std::string& address,
                             const Result<protocol::Command>& response) {
  Contact& contact = contacts_.at(address);
  contact.is_in_flight = false;
  const std::int64_t now_us = context_.clock.steady_us();
  if (response) contact.seen_us = now_us;
  if (response && response->code == protocol::to_int(protocol::ResponseCode::kNoPermission))
    contact.retry_us = now_us + kDeniedRetryUs;
  std::erase_if(known_.members, [&](const auto& entry) { return entry.second.address == address; });
  const auto status = body_in<protocol::SiteStatus>(response);
  const auto taken = status ? take(*status, address) : std::unexpected(status.error());
  contact.problem = taken ? "" : fmt::format("{}: {}", address, taken.error().message);
  if (status && contact.is_shared && !status->member.is_front)
    clients_.remote.close(address, "another member is the front");
  changed_();
}

void SitePeers::hear(protocol::SiteStatus status) {
  if (status.member.site == own_.member.site) add_contact(status.member, true);
  if (take(std::move(status), {})) changed_();
}

Result<void> SitePeers::take(protocol::SiteStatus status, const std::string& address) {
  auto membership = GANTRY_TRY(decode_membership(status.encoded_membership));
  const bool is_local = status.member.site == own_.member.site;
  SitePeer peer{std::move(status), std::move(membership), is_local, address,
                context_.clock.steady_us()};
  if (peer.member.id == own_.member.id)
    return make_error(ErrorCode::kConflict, "one of the two stores is a copy of the other");
  GANTRY_TRY(check_same_set(own_, peer));
  SitePeer& known = known_.members[peer.member.id];
  // Several node ports can lead to one member. Changing between them would restart its feed.
  if (!known.address.empty()) peer.address = known.address;
  known = std::move(peer);
  return {};
}

void SitePeers::call(const SitePeer& peer, protocol::Command request,
                     net::Connection::Reply reply) {
  clients_.to(peer.is_local)
      .call(peer.address, std::move(request), kStatusTimeout, lifetime_.guard(std::move(reply)));
}

std::string SitePeers::link_problem() const {
  if (!listing_problem_.empty()) return listing_problem_;
  const Contact* latest = nullptr;  // an address that is gone must not hide the cause
  for (const auto& [address, contact] : contacts_) {
    if (!contact.is_local && !contact.problem.empty() &&
        (latest == nullptr || contact.seen_us > latest->seen_us))
      latest = &contact;
  }
  if (latest != nullptr) return latest->problem;
  return context_.config.site_peer.empty() ? "sitePeer is not set"
                                           : "the other site has not responded yet";
}

}  // namespace gantry::broker
