//! How a member that has no data learns its id from the members of a cluster.

use super::JoinResponse;
use crate::cluster::MemberInfo;

impl JoinResponse {
    /// A member's response to a joiner with these peer URLs. It needs no leader: a cluster that has
    /// grown from one voter to two cannot elect one before the second has joined.
    pub fn new(cluster_id: u64, members: Vec<MemberInfo>, peer_urls: &[String]) -> JoinResponse {
        let has_url =
            |member: &&MemberInfo| member.peer_urls.iter().any(|url| peer_urls.contains(url));
        let member_id = members.iter().find(has_url).map_or(0, |member| member.id);
        JoinResponse { cluster_id, member_id, members }
    }

    /// The response of member `own_id`, if it gives one. A removed member whose list has only one other
    /// member gives none, or that member would take it for a copy of itself and refuse to start.
    pub(crate) fn of_member(
        (cluster_id, own_id): (u64, u64),
        members: Vec<MemberInfo>,
        peer_urls: &[String],
    ) -> Option<JoinResponse> {
        match &members[..] {
            [] => None,
            [only] if only.id != own_id => None,
            _ => Some(JoinResponse::new(cluster_id, members, peer_urls)),
        }
    }

    /// Whether member `id` has run before.
    pub fn has_started(&self, id: u64) -> bool {
        self.members.iter().any(|member| member.id == id && !member.name.is_empty())
    }

    /// Picks the response to join by; `None` if no member knows the joiner.
    ///
    /// A lagging member may not know that the joiner has run before, or may still list the member
    /// that it replaces. So an id counts as new only if no response says otherwise, and a new id
    /// is preferred.
    pub fn choose(responses: &[JoinResponse]) -> Option<&JoinResponse> {
        let mut known = responses.iter().filter(|response| response.member_id != 0);
        let is_new = |id| !responses.iter().any(|response| response.has_started(id));
        let new = known.clone().find(|response| is_new(response.member_id));
        new.or_else(|| known.find(|response| response.has_started(response.member_id)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn response(id: u64, name: &str, url: &str) -> JoinResponse {
        let name = name.to_owned();
        let peer_urls = vec![url.to_owned()];
        let members = vec![MemberInfo { id, name, peer_urls, ..MemberInfo::default() }];
        JoinResponse::new(7, members, &["own".to_owned()])
    }

    fn chosen(responses: &[JoinResponse]) -> Option<(u64, bool)> {
        JoinResponse::choose(responses).map(|one| (one.member_id, one.has_started(one.member_id)))
    }

    #[test]
    fn lagging_members_do_not_mislead_a_joiner() {
        let new = response(2, "", "own");
        let started = response(2, "two", "own");
        let replaced = response(1, "old", "own");
        let unaware = response(3, "three", "other");
        assert_eq!(chosen(std::slice::from_ref(&unaware)), None);
        assert_eq!(chosen(&[unaware, replaced, new.clone()]), Some((2, false)));
        assert_eq!(chosen(&[new, started]), Some((2, true)));
    }
}
